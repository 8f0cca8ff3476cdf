"""Every command that a message advises runs as written."""

from __future__ import annotations

import asyncio

import pytest
import typer
from typer.exceptions import TyperException

import emq
from codemojex.cli.audit_fixes import fix_for
from codemojex.cli.broadcast import _SUBCOMMAND_LIKE_WORDS
from codemojex.store.heartbeats import Role
from emq.cli.shell import program
from emq.monitoring.findings import Finding
from tests.docs.advice import PROGRAMS, Advice, advice_in, all_advice
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow

# These say which command did something, and advise nothing.
MENTIONS = {
    Advice("codemojex/cli/database.py", "codemojex backup"),
    Advice("codemojex/cli/deploy/unit.py", "codemojex restore"),
    Advice("codemojex/monitoring/checks/files.py", "codemojex backup"),
    Advice("codemojex/swarm/system.py", "codemojex {words[0]}"),
    Advice("docs/reference/metrics.md", "emq work"),
}
# The values of the expressions that choose a subcommand.
SUBCOMMANDS = {
    "{command}": [*_SUBCOMMAND_LIKE_WORDS],
    "{self.role}": [*Role],
    "{undo_command}": ["resume", "unban"],
}


def error_of(advice: Advice) -> str | None:
    """Return why the real command line rejects a command, or None."""
    name, *words = advice.words
    command, context = PROGRAMS[name], None
    try:
        while True:
            context = command.make_context(name, [*words], context)
            if command.name == "queue":
                command, words = PROGRAMS["emq"], context.params["words"] or ["--help"]
            elif hasattr(command, "commands"):
                _, words, _ = command.make_parser(context).parse_args([*words])
                name, command, words = command.resolve_command(context, words or ["(none)"])
            else:
                return None
    except typer.Exit:  # after --help or --version
        return None
    except TyperException as error:
        return error.format_message() or "a subcommand is missing"


def variants(advice: Advice) -> list[Advice]:
    for expression, values in SUBCOMMANDS.items():
        if expression in advice.text:
            return [Advice(advice.file, advice.text.replace(expression, value)) for value in values]
    return [advice]


def test_every_advised_command_is_accepted_by_the_command_line():
    found = [variant for advice in all_advice() if advice not in MENTIONS for variant in variants(advice)]

    assert [f"{advice}: {error}" for advice in found if (error := error_of(advice))] == []
    assert {*all_advice()} >= MENTIONS
    assert {advice.file.partition("/")[0] for advice in found} == {"codemojex", "emq", "deploy", "docs"}


@pytest.mark.parametrize(
    "message",
    [
        "check `codemojex queue stats`",
        "run `codemojex player`",
        "run `sudo codemojex --env-file FILE`",
        "To undo: codemojex player unbann {player}",
        "it is gone; {program()} repeats {queue} lists them",
        "Run `emq browse {{ $labels.queue }} buried`.",
        "see emq dead %s --count",
    ],
)
def test_a_mistake_is_found_however_it_is_written(message):
    (advice,) = advice_in(message, "file")
    assert error_of(advice)


@pytest.mark.parametrize(
    ("topic", "task"),
    [
        *(
            (topic, "")
            for topic in ("stats", "workers", "repeats", "lanes", "resume", "parents", "pending", "dead")
        ),
        *((topic, task) for topic in ("active", "scheduled", "dead") for task in ("(no task)", "it's")),
    ],
)
def test_the_next_command_of_a_health_finding_is_accepted(topic, task):
    command = Finding("mail", "", topic, task=task).command("codemojex queue")
    assert error_of(Advice("finding", command)) is None


def test_advised_queue_commands_pass_their_own_checks_of_usage(short_folder, valkey_url, queue):
    """Some mistakes, such as `requeue` without a job, are found only after parsing."""
    commands = {
        tuple(advice.words[2 if advice.words[0] == "codemojex" else 1 :])
        for advice in all_advice()
        if advice.file != "docs/reference/commands.md"  # a synopsis marks every alternative as optional
        and (advice.words[0] == "emq" or advice.words[1] == "queue")
    }
    for words in commands:
        if words and words[0] not in ("work", "server", "console", "watch", "native"):
            words = [queue if index == 1 and word == "1" else word for index, word in enumerate(words)]
            done = run_codemojex("queue", *words, home=short_folder, REDIS_URL=valkey_url)
            assert done.returncode in (0, 1), done
            assert "Traceback" not in done.stderr


def test_advice_names_neither_the_default_queue_nor_the_wrong_program():
    assert [str(advice) for advice in all_advice() if "cm" in advice.words] == []
    # A worker's process does not know which program started it.
    files = [
        each for each in all_advice() if each.file.startswith("emq/cli/") and "/runner/" not in each.file
    ]
    assert [str(advice) for advice in files if advice.text.startswith("emq ")] == []


def test_an_audit_fix_names_every_shard():
    found = advice_in(fix_for("set_aside_unscored", ["eu", "eu.2"]), "audit")
    assert [advice.text for advice in found] == ["codemojex queue dead eu", "codemojex queue dead eu.2"]


async def test_under_the_game_advice_runs_against_the_games_server(short_folder, valkey_url, queue):
    async def run(*words: str) -> str:
        done = await asyncio.to_thread(run_codemojex, *words, home=short_folder, REDIS_URL=valkey_url)
        return done.stdout + done.stderr

    async with emq.connect(valkey_url) as conn:
        await conn.queue(queue).enqueue(emq.mint("JOB"), b"")
        await conn.queue(queue).admin.pause()

        (advice,) = advice_in(await run("queue", "stats", queue), "output")
        await run(*advice.text.split()[1:])

        assert advice.text == f"codemojex queue resume {queue}"
        assert not await conn.queue(queue).admin.paused()
    assert program() == "emq"
