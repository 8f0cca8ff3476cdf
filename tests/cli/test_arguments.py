"""Rules that hold for every command. They are derived from the command tree, so new commands are covered."""

import json
from typing import get_type_hints

import pytest
from typer.main import get_command

from codemojex.cli.main import app
from tests.play.makers import ADA, open_table
from tests.support.commands import run_codemojex


def _commands(group, prefix=""):
    for name, command in group.commands.items():
        if hasattr(command, "commands"):
            yield from _commands(command, f"{prefix}{name} ")
        else:
            yield prefix + name, command


COMMANDS = dict(_commands(get_command(app)))
HUGE = "9" * 30


def _bad_numbers():
    for name, command in COMMANDS.items():
        types = get_type_hints(command.callback)
        required = " 1" * sum(each.required for each in command.params)
        for each in command.params:
            if types.get(each.name) in (int, float, list[int] | None) and each.name != "seed":
                prefix = f"{required} {each.opts[0]}" if each.param_type_name == "option" else " --"
                yield from (f"{name}{prefix} {value}" for value in (HUGE, f"-{HUGE}", "nan"))


def test_every_command_that_prints_a_result_has_a_json_option():
    without = {
        name
        for name, command in COMMANDS.items()
        if not any("--json" in each.opts for each in command.params)
    }
    assert without == {"play", "up", "bot", "worker", "notifier", "queue"}  # `queue` passes it on to emq


@pytest.mark.slow
@pytest.mark.parametrize(
    "line",
    [
        *_bad_numbers(),
        *(f"{name} \udcff" for name in ("trace", "broadcast", "player find", "player trace", "player ban")),
        *(
            f"player {name} -- {value}"
            for name in ("ban", "unban", "pause", "resume", "export", "forget")
            for value in (HUGE, f"-{HUGE}", "nan")
        ),
        *(f"{name} {HUGE}" for name in ("trace", "player trace", "notices retry")),
        *(f"--env-file {file} stats" for file in ("missing", ".", "/dev/zero", "notes.txt", "notes.txt/x")),
        "--env-file missing/.env init",
        "--env-file /dev/null play",
        "stats --env-file /dev/null",
    ],
    ids=ascii,
)
def test_bad_argument_gives_a_one_line_error(short_folder, sqlite_url, line):
    (short_folder / "notes.txt").write_text("Buy more fruit.\n")

    done = run_codemojex(*line.split(), home=short_folder, DATABASE_URL=sqlite_url)

    assert done.returncode in (1, 2)
    assert done.stderr.startswith("codemojex: ")
    assert (done.stdout, done.stderr.count("\n")) == ("", 1)


@pytest.mark.slow
async def test_the_largest_accepted_integer_is_valid_in_the_database(cli):
    for command in (
        "game list --limit",
        "notices list --limit",
        "updates list --limit",
        "updates replay",
        "notices drop",
    ):
        await cli(*command.split(), str(2**63 - 1))
    await cli("game", "close", str(2**63 - 1), code=1)


@pytest.mark.slow
async def test_commands_that_change_data_report_the_result_as_json(cli, store):
    table = await open_table(store)
    await table.score(await table.guess())

    for line, expected in {
        f"notices drop {ADA.id}": {"chat_id": ADA.id, "dropped": 1},
        f"notices retry {ADA.id}": {"queued": 1, "unreachable": 0, "not_retryable": 0},
        f"game close {table.game.id}": {"game": table.game.id, "closed": True},
        "updates replay": {"queued": 0},
        "maintenance on": {"maintenance": True, "changed": True},
        "maintenance": {"maintenance": True, "changed": False},
        "maintenance off": {"maintenance": False, "since": None},
        f"player ban {ADA.id}": {"player": ADA.id, "banned": True},
        f"player unban {ADA.id}": {"player": ADA.id, "banned": False},
        f"player forget {ADA.id} --yes": {"player": ADA.id, "requested": True},
    }.items():
        assert json.loads((await cli(*line.split(), "--json")).stdout).items() >= expected.items()


@pytest.mark.slow
@pytest.mark.parametrize("command", ["", "doctor", "player", "player ban", "queue", "queue native build"])
async def test_help_shows_no_type_beside_a_flag(cli, command):
    assert "<bool>" not in (await cli(*command.split(), "--help")).stdout


@pytest.mark.slow
@pytest.mark.parametrize("command", [(), ("player", "ban"), ("queue",), ("queue", "stats")])
async def test_h_is_short_for_help(cli, command):
    assert (await cli(*command, "-h")).stdout == (await cli(*command, "--help")).stdout != ""
