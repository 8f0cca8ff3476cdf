"""The commands in the operator's manual exist, and work when they are run in the order of their page.

In the text, a command may be only a name, such as `codemojex trace`. In a shell block it must be complete.
`walkthrough` lists what is not run, and why.
"""

from __future__ import annotations

import asyncio
import itertools
import re
import shutil
from pathlib import Path

import pytest
import typer
from sqlalchemy import select
from typer.exceptions import TyperException

from codemojex.cli.main import _cached_command
from codemojex.local.telegram import LocalTelegram
from codemojex.store import schema
from codemojex.store.engine import open_store
from emq.cli.main import app as emq_app
from tests.docs.manual import PAGES, PROGRAM, ROOT, Command, commands_in, commands_of
from tests.docs.walkthrough import OWN_PROCESS, Operator
from tests.play.makers import ADA, SECRET, open_table
from tests.store.backups.support import connected, contents
from tests.support.forks import Program
from tests.support.waiting import until

DATA_FOLDER = ".local/share/codemojex"
DATABASE = f"{DATA_FOLDER}/codemojex.sqlite3"

each_page = pytest.mark.parametrize("page", PAGES, ids=lambda page: page.name)


def problem(command: Command) -> str | None:
    """Return why the command line would be rejected, or None. Values are not checked: most are placeholders."""
    target, words, context = PROGRAM, list(command.arguments), None
    while True:
        context = typer.Context(target, context, **target.context_settings)
        try:
            values, words, _ = target.make_parser(context).parse_args(words)
        except TyperException as error:
            if not command.in_script and "requires an argument" in str(error):
                return None
            return error.format_message()
        if target.name == "queue":
            target, words = _cached_command(emq_app), list(values["words"] or ())
        elif not hasattr(target, "commands"):
            missing = [each.name for each in target.params if each.required and values.get(each.name) is None]
            if words:
                return f"unexpected argument {words[0]}"
            return f"missing {missing[0]}" if missing and not values.get("help") else None
        elif not words:
            return None if values else "missing command"
        elif words[0] in target.commands:
            target = target.commands[words.pop(0)]
        else:
            return None if re.fullmatch(r"[A-Z]+|…|\.\.\.", words[0]) else f"no such command: {words[0]}"


def problems(commands) -> list[str]:
    found = [(command, problem(command)) for command in commands if command.arguments is not None]
    return [
        f"{command}: {text}"
        for command, text in found
        if text and (command.in_script or "missing" not in text)
    ]


@each_page
def test_commands_and_their_options_exist(page):
    found = problems(commands_of(page))

    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    "markdown",
    [
        "Run `codemojex webhook info --drop-waiting`.",
        "| Task | `codemojex player bann ID` |",
        "Use `doctor --jsno`.",
        "Use `codemojex queue stats cm --jsno`.",
        "1. Do this:\n\n   ```sh\n   cd x && A=1 codemojex restore # the file is missing\n   ```",
        "```sh\nsudo -u codemojex codemojex stats \\\n  extra | less\n```",
        "```sh\nfor q in a; do\n  codemojex queue paws $q\ndone\n```",
        "```sh\ndocker compose run --rm cli backup --force x\n```",
        "```\n30 3 * * * codemojex /usr/local/bin/codemojex --env-file x backups $(date +\\%a)\n```",
    ],
)
def test_mistake_is_found_wherever_it_is_written(markdown):
    assert len(problems(commands_in(markdown, "page"))) == 1


@pytest.fixture
async def telegram():
    async with LocalTelegram() as telegram:
        yield telegram


@pytest.fixture
async def operator(short_folder, sqlite_url, telegram, valkey_url):
    """An operator whose bot is set up and stopped. Ada has an open game with one scored guess."""
    store = open_store(sqlite_url)
    table = await open_table(store)
    await table.score(guess := await table.guess(message_id=10**6))
    await store.transact(lambda tx: tx.execute(schema.notices.update().values(sent_at=table.at(6))))
    await store.transact(lambda tx: tx.execute(schema.guesses.update().values(told_at=table.at(6))))
    await store.aclose()
    examples = {
        "TOKEN": telegram.token,
        "ID|CHAT|PLAYER|NAME": str(ADA.id),
        "GAME": str(table.game.id),
        r"JOB\w+": guess.id,
        r"\$REDIS_URL": valkey_url,
    }
    operator = Operator(short_folder, {"TELEGRAM_API_URL": telegram.url}, examples)
    (operator.home / DATA_FOLDER / "backups").mkdir(parents=True)
    (operator.folder / ".env").write_text(
        f"TELEGRAM_TOKEN={telegram.token}\nTELEGRAM_API_URL={telegram.url}\nBACKUP_DIR=~/{DATA_FOLDER}/backups\n"
    )
    shutil.copy(sqlite_url.removeprefix("sqlite:///"), operator.home / DATABASE)
    return operator


async def follow(operator, commands):
    for command in commands:
        try:
            await asyncio.wait_for(asyncio.to_thread(operator.follow, command), 120)
        except TimeoutError:
            pytest.fail(
                f"{command} did not end. If it waits for a person, add it to NOT_RUN in walkthrough.py."
            )


def is_costly_repeat(command: Command) -> bool:
    """Return whether a command needs its own process, and an earlier shell block already has the same one."""
    if not command.arguments or command.arguments[0] not in OWN_PROCESS:
        return False
    scripts = (other for page in PAGES for other in commands_of(page) if other.in_script)
    return command != next(other for other in scripts if other.words == command.words)


@pytest.mark.sampled(3)
@pytest.mark.slow
@each_page
async def test_shell_blocks_run(page, operator, sqlite_url, request):
    commands = [
        command for command in commands_of(page) if command.in_script and not is_costly_repeat(command)
    ]
    if any(word.startswith("postgres") for command in commands for word in command.arguments or ()):
        operator.postgres_url = request.getfixturevalue("empty_postgres_url")
    start = operator.home, operator.other_home, operator.folder

    for _, section in itertools.groupby(commands, lambda command: command.heading):
        await follow(operator, section)
        operator.home, operator.other_home, operator.folder = start
        reset_database(operator, sqlite_url)


@pytest.mark.slow
async def test_complete_commands_in_the_text_run(operator, sqlite_url):
    commands = [command for page in PAGES for command in commands_of(page)]
    seen = {command.arguments for command in commands if command.in_script}

    for command in commands:
        # `restore` needs the file that an earlier step made, so it runs only in shell blocks.
        if command.arguments not in seen and problem(command) is None and "restore" not in command.arguments:
            seen.add(command.arguments)
            await follow(operator, [command])
            reset_database(operator, sqlite_url)


def reset_database(operator, template_url):
    for file in (operator.home / DATA_FOLDER).glob("codemojex.sqlite3*"):
        file.unlink()
    shutil.copy(template_url.removeprefix("sqlite:///"), operator.home / DATABASE)


def section(heading):
    commands = commands_of(ROOT / "docs/operating/backup.md")
    found = [command for command in commands if command.in_script and command.heading == heading]
    assert found, (
        f"backup.md has no commands under the heading {heading!r}; if you renamed it, update this test"
    )
    return found


def rows(home: Path):
    """Return every row, but not the time of the database's last use, which a restore renews."""
    tables, index = contents(f"sqlite:///{home / DATABASE}"), schema.deployment.c.keys().index("written_at")
    return tables | {"deployment": {row[:index] + row[index + 1 :] for row in tables["deployment"]}}


@pytest.mark.slow
async def test_backup_and_restore_recover_a_destroyed_database(operator):
    before = rows(operator.home)
    await follow(operator, section("Take a backup now"))
    (operator.home / DATABASE).write_bytes(bytes(8_192))

    await follow(operator, section("Restore"))

    assert rows(operator.home) == before


@pytest.mark.slow
async def test_open_game_is_won_after_moving_to_a_new_server(operator, telegram):
    old_home, before = operator.home, rows(operator.home)

    await follow(operator, section("Restore on a new server"))
    assert operator.home != old_home
    shutil.rmtree(old_home)

    assert rows(operator.home) == before
    # This is the command that `codemojex deploy` installs as a service.
    bot = Program.start(
        "up", ["codemojex", "up"], operator.environment, operator.folder, operator.home / "log"
    )
    try:
        await telegram.person(ADA.first_name, ADA.id, known=True).send(SECRET)

        async def has_won() -> bool:
            assert bot.code is None, bot.output
            with connected(f"sqlite:///{operator.home / DATABASE}") as tx:
                return tx.scalars(select(schema.games.c.winner_id)).all() == [ADA.id]

        await until(has_won, "Ada wins the game that she began on the old server")
    finally:
        bot.kill()
