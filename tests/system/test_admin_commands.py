"""The commands with which an operator inspects and repairs individual games, guesses and players."""

from __future__ import annotations

import asyncio
import json
from functools import partial

from codemojex.play.admission import updates
from codemojex.store.deployment import maintenance_ended_at
from codemojex.store.engine import open_store
from tests.play.makers import ADA, SECRET, T0, open_table
from tests.support.commands import run_codemojex


async def test_operator_can_trace_a_guess_and_manage_games_notices_and_updates(sqlite_url, short_folder):
    # A game with a scored guess, and a quarantined update.
    store = open_store(sqlite_url)
    table = await open_table(store)
    guess = await table.guess(update_id=77)
    await table.score(guess)
    await store.transact(
        lambda tx: updates.quarantine_update(tx, 78, "ValueError", '{"update_id": 78}', T0, ADA.id)
    )

    async def run_command(*words: str) -> str:
        run = partial(run_codemojex, *words, home=short_folder, DATABASE_URL=sqlite_url)
        done = await asyncio.to_thread(run)
        assert done.returncode == 0, done.stderr
        return done.stdout

    steps = [line[24:39].strip() for line in (await run_command("trace", guess.id)).splitlines()]
    assert steps == ["admitted", "queued", "scored", "notice written", "delivered"]
    as_json = await run_command("trace", guess.id, "--json")
    assert [json.loads(line)["what"] for line in as_json.splitlines()] == [*steps[:-1], "told"]
    assert SECRET not in as_json
    assert json.loads(await run_command("game", "list", "--json"))["guesses"] == 1
    assert str(ADA.id) in await run_command("notices", "list")
    assert "ValueError" in await run_command("updates", "list")
    assert json.loads(await run_command("player", "export", str(ADA.id)))["guesses"]

    await run_command("game", "close", str(table.game.id))
    await run_command("notices", "drop", str(ADA.id))
    dropped = json.loads((await run_command("notices", "list", "--dropped", "--json")).splitlines()[0])
    assert "Queued 1 message" in await run_command("notices", "retry", dropped["id"])
    assert "No dropped messages match" in await run_command("notices", "retry", "--", "-5", dropped["id"])
    assert str(ADA.id) in await run_command("notices", "list")
    await run_command("updates", "replay")
    await run_command("notices", "drop", str(ADA.id))
    await run_command("player", "forget", str(ADA.id), "--yes")

    assert await run_command("game", "list") == "No open games.\n"
    assert await run_command("notices", "list") == "No pending messages.\n"
    assert await run_command("updates", "list") == "No failed updates.\n"
    assert await store.read(updates.held_updates) == ['{"update_id": 78}']
    await store.aclose()


async def test_operator_can_broadcast_toggle_maintenance_and_ban(sqlite_url, short_folder):
    store = open_store(sqlite_url)
    await open_table(store)
    await store.aclose()

    async def run_command(*words: str, code: int = 0) -> str:
        run = partial(run_codemojex, *words, home=short_folder, DATABASE_URL=sqlite_url, TELEGRAM_TOKEN="7:x")
        done = await asyncio.to_thread(run)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    # The text is sent literally, and must not be empty.
    assert "1 player (en):\n📣 1 < 2 & <b>" in await run_command("broadcast", "--dry-run", "1 < 2 & <b>")
    for nothing in ((" ",), ("--dry-run",), ("--ru", "Привет")):
        assert "must not be empty" in await run_command("broadcast", *nothing, code=1)
    assert "to 1 player." in await run_command("broadcast", "On Sunday we move.")
    assert "0 queued" in await run_command("broadcast")

    assert "mode is off" in await run_command("maintenance")
    assert "mode is on" in await run_command("maintenance", "on")
    for words in (("maintenance",), ("maintenance", "on"), ("doctor",)):
        assert "on since" in await run_command(*words, code=int(words == ("doctor",)))
    assert "process the held messages" in await run_command("maintenance", "off")
    assert await store.read(maintenance_ended_at)
    await store.aclose()

    # Banning an unknown id prints a warning.
    assert "has not written" not in await run_command("player", "ban", str(ADA.id))
    assert "codemojex player unban 123" in await run_command("player", "ban", "123")
    assert "players banned                     1\n" in await run_command("stats")
