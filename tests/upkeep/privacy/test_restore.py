"""Deletions and bans outlive a restore."""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import threading
from datetime import timedelta

import pytest
from sqlalchemy import select

from codemojex.play.people import access, decisions
from codemojex.play.people.decisions import Ban, Deletion
from codemojex.play.people.pseudonyms import hash_id
from codemojex.play.privacy import forget
from codemojex.store import backups, deployment, revision, schema
from codemojex.upkeep.decisions import file, keeper
from tests.store.backups.support import NOW, add_history, add_player, connected, contents, execute
from tests.support.releases import ROOT
from tests.support.servers import in_matrix
from tests.support.waiting import until
from tests.support.wording import message_text
from tests.upkeep.privacy.machine import BOT_ID, Machine

pytestmark = pytest.mark.slow

ADA, BO, CY, DI, ED = range(1, 6)


def url_of(machine):
    return machine.variables.get("DATABASE_URL") or f"sqlite:///{machine.home}/codemojex.sqlite3"


def names(machine):
    with connected(url_of(machine)) as tx:
        return set(tx.scalars(select(schema.players.c.first_name).where(schema.players.c.id > 0)))


async def banned(machine):
    lines = (await machine.run("player", "bans", "--json")).splitlines()
    return {json.loads(line)["player"] for line in lines if line.startswith("{")}


def own_file(machine):
    return file.file_in(machine.backups, BOT_ID)


def copy_off_site(machine, target):
    """Run the manual's recipe, with a local folder for the other host."""
    recipe = re.search(r"^rsync .* other-host:\S+$", (ROOT / "docs/operating/backup.md").read_text(), re.M)
    *words, source, _ = shlex.split(recipe[0])
    subprocess.run([*words, source.replace("~", str(machine.folder)), target], check=True)


@pytest.fixture
async def game_of_three(machine):
    """A stopped bot with the players Ada, Bo and Cy, and its backup."""
    with connected(url_of(machine)) as tx:
        deployment.claim_owner(tx, BOT_ID)
    for id, name in ((ADA, "Ada"), (BO, "Bo"), (CY, "Cy")):
        add_player(url_of(machine), id, name)
    backups.back_up(url_of(machine), backup := machine.folder / "game.backup")
    return backup


@pytest.mark.skipif(not shutil.which("rsync"), reason="needs rsync")
@pytest.mark.parametrize("database", ["sqlite", in_matrix("postgres")])
async def test_deletions_and_bans_survive_a_new_token_and_the_loss_of_the_server(
    request, short_folder, database
):
    old_url = new_url = None
    if database == "postgres":
        old_url, new_url = map(request.getfixturevalue, ("own_postgres_url", "empty_postgres_url"))
    old = Machine(short_folder / "old", old_url)
    await old.run("db", "upgrade")
    async with old.running_bot() as game:
        people = {ADA: "Ada", BO: "Bo", CY: "Cy", DI: "Di", ED: "Ed"}
        ada, bo, cy, di, ed = [await game.person(name, id=id) for id, name in people.items()]
        for person in (ada, bo, cy, di, ed):
            await person.says("/new")
        await di.says("/privacy forget yes", "/settings mode blind")
        await old.run("player", "ban", "Ed")
        backup = await old.take_daily_backup()

        await old.run("player", "ban", "Bo")
        await old.run("player", "ban", "Cy")
        await old.run("player", "unban", "Ed")
        for person in (cy, ada):
            await person.says("/privacy forget yes")
        await until(lambda: own_file(old).read_text().count("\ndeleted ") == 3)
    copy_off_site(old, short_folder / "off-site")
    shutil.rmtree(old.folder)

    new = Machine(short_folder / "new", new_url)
    new.clock = old.clock
    output = await new.run("restore", short_folder / "off-site" / backup.name)

    assert "missing" not in output
    assert (names(new), await banned(new)) == ({"Bo", "Di", "Ed"}, {BO, CY})
    async with new.running_bot() as game:
        for id, name in people.items():
            person = await game.person(name, id=id)
            await person.says("/settings")
            assert (message_text("refused-banned") in person.last) == (id in (BO, CY)), name
        assert "blind" in str((await game.person("Di")).chat.messages[-1].raw["reply_markup"])
        assert (await game.audit()).violations == []
    assert file.read(own_file(new)) == file.read(file.file_in(short_folder / "off-site", BOT_ID))


@pytest.mark.parametrize("backup_dir", [None, "off"])
async def test_restore_reads_the_database_that_it_replaces(machine, game_of_three, backup_dir):
    machine.variables |= {"BACKUP_DIR": backup_dir} if backup_dir else {}
    await machine.run("player", "forget", "Ada", "--yes")  # no bot runs, so this stays pending
    await machine.run("player", "ban", "Bo")
    own_file(machine).unlink()

    output = await machine.run("restore", "--replace", game_of_three)

    assert (names(machine), await banned(machine)) == ({"Bo", "Cy"}, {BO})
    assert f"{file.file_in(machine.folder, BOT_ID)} is missing" in output


async def test_restore_counts_only_the_deletions_and_bans_that_change_the_backup(machine, game_of_three):
    for id in (DI, ED):
        await machine.run("player", "ban", str(id))
    await machine.run("backup", "--replace", game_of_three)
    assert "Then repeated" not in await machine.run("restore", "--replace", game_of_three)
    later = {Deletion.of(id, NOW) for id in (ADA, BO, 98)} | {
        Ban(CY, NOW),
        Ban(99, NOW).lifted(),
        Ban(DI, NOW),
    }
    await machine.run("player", "unban", str(ED))
    file.append(file.file_in(machine.folder, BOT_ID), later)

    output = await machine.run("restore", "--replace", game_of_three)

    assert (
        "Then repeated the later deletions and bans (players deleted: 2, banned: 1, unbanned: 1)." in output
    )


async def test_a_later_backup_protects_an_earlier_one_in_its_folder(machine, game_of_three, short_folder):
    await machine.run("player", "forget", "Ada", "--yes")
    await machine.run("player", "ban", "Bo")
    output = await machine.run("backup", machine.folder / "later.backup")
    assert str(file.file_in(machine.folder, BOT_ID)) in output

    new = Machine(short_folder / "new")
    del new.variables["TELEGRAM_TOKEN"]
    output = await new.run("restore", game_of_three)

    assert (names(new), await banned(new)) == ({"Bo", "Cy"}, {BO})
    assert "missing" not in output


async def test_the_deletion_of_an_earlier_account_spares_the_present_one(machine, game_of_three):
    earlier = NOW - timedelta(microseconds=1)
    file.append(file.file_in(machine.folder, BOT_ID), {Deletion.of(ADA, earlier), Deletion.of(BO, NOW)})

    await machine.run("restore", "--replace", game_of_three)

    assert names(machine) == {"Ada", "Cy"}


async def test_a_bot_repeats_what_a_provider_has_rolled_back_before_it_serves_anyone(machine, game_of_three):
    machine.backups.mkdir()
    await machine.run("player", "forget", "Ada", "--yes")
    await machine.run("player", "ban", "Bo")
    backups.restore(url_of(machine), game_of_three, replace=True)
    assert names(machine) == {"Ada", "Bo", "Cy"}

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(keeper.DecisionKeeper, "wake", lambda _: None)
        async with machine.running_bot() as game:
            assert (names(machine), await banned(machine)) == ({"Bo", "Cy"}, {BO})
            assert not any(each.method == "sendMessage" for each in game.telegram.requests)


async def test_a_backup_of_an_older_schema_gets_the_decisions_at_the_next_start(machine, game_of_three):
    revision.downgrade(url_of(machine), to="0040")
    backups.back_up(url_of(machine), game_of_three, replace=True)
    await machine.run("db", "upgrade")
    await machine.run("player", "forget", "Ada", "--yes")

    await machine.run("restore", "--replace", game_of_three)
    await machine.run("db", "upgrade")

    async with machine.running_bot():
        assert names(machine) == {"Bo", "Cy"}


async def test_a_long_history_is_deleted_again_in_batches(machine, game_of_three, monkeypatch):
    monkeypatch.setattr(forget, "FORGET_BATCH_SIZE", 1)
    execute(url_of(machine), "DELETE FROM players")
    add_history(url_of(machine))
    await machine.run("backup", "--replace", game_of_three)
    with connected(url_of(machine)) as tx:
        player = tx.execute(select(schema.players).join(schema.guesses).limit(1)).one()
    await machine.run("player", "forget", str(player.id), "--yes")

    await machine.run("restore", "--replace", game_of_three)

    assert player.id not in {row[0] for row in contents(url_of(machine))["players"]}


async def test_the_decisions_of_another_bot_are_not_applied(machine, game_of_three):
    execute(url_of(machine), "UPDATE deployment SET bot_id = 8")
    with connected(url_of(machine)) as tx:
        access.ban(tx, BO, "mark", NOW)

    await machine.run("restore", "--replace", game_of_three)

    assert await banned(machine) == set()
    assert file.read(file.file_in(machine.backups, 8)) == {Ban(BO, NOW)}


async def test_an_unusable_file_blocks_no_deletion_and_is_written_later(machine, game_of_three):
    own_file(machine).mkdir(parents=True)

    assert "warning" in await machine.run("player", "ban", "Bo")
    async with machine.running_bot() as game:
        await (await game.person("Ada", id=ADA)).says("/privacy forget yes")
        assert (names(machine), await banned(machine)) == ({"Bo", "Cy"}, {BO})

        own_file(machine).rmdir()
        await machine.take_daily_backup()
        await until(lambda: len(file.read(own_file(machine))) == 2)


async def test_a_hanging_disk_blocks_neither_the_start_nor_a_deletion(machine, game_of_three, monkeypatch):
    responds = threading.Event()
    monkeypatch.setattr(file, "read", lambda _: responds.wait() and set())
    monkeypatch.setattr(keeper, "_STARTUP_FILE_TIMEOUT_S", 0)

    try:
        async with machine.running_bot() as game:
            await (await game.person("Ada", id=ADA)).says("/privacy forget yes")
    finally:
        responds.set()

    assert names(machine) == {"Bo", "Cy"}


async def test_an_unban_ends_every_earlier_ban_whatever_the_clock_showed(machine, game_of_three):
    machine.backups.mkdir()
    file.append(own_file(machine), {Ban(BO, NOW), Ban(BO, NOW + timedelta(days=9_999))})
    async with machine.running_bot():
        await machine.run("player", "ban", "Cy")
    assert await banned(machine) == {BO, CY}

    await machine.run("player", "unban", "Bo")
    await machine.run("player", "unban", "Cy")
    await machine.run("player", "ban", "Cy")
    await machine.run("restore", "--replace", game_of_three)

    assert await banned(machine) == {CY}


def ban_as_0_11(machine, id):
    with connected(url_of(machine)) as tx:
        tx.execute(schema.players.update().where(schema.players.c.id == id).values(banned_at=NOW))
        tx.execute(schema.bans.insert().values(mark=hash_id(id, machine.token.encode()), banned_at=NOW))


async def test_an_older_ban_gets_its_id_and_outlives_a_deletion_and_a_new_token(machine, game_of_three):
    ban_as_0_11(machine, ADA)
    async with machine.running_bot() as game:
        ban_as_0_11(machine, BO)  # after the start, so that no merge has added the id
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(keeper.DecisionKeeper, "wake", lambda _: None)
            await (await game.person("Bo", id=BO)).says("/privacy forget yes")
    execute(
        url_of(machine), "DELETE FROM players WHERE first_name = 'Ada'"
    )  # as that release forgets a player

    machine.token = machine.variables["TELEGRAM_TOKEN"] = machine.token.replace("old", "new")
    with connected(url_of(machine)) as tx:
        assert access.load_gate(tx).banned_ids == {ADA, BO}
    for id in (ADA, BO):
        await machine.run("player", "unban", str(id))
    assert contents(url_of(machine))["bans"] == set()


async def test_a_ban_that_0_11_lifted_stays_lifted(machine, game_of_three):
    await machine.run("player", "ban", "Bo")
    await machine.run("backup", "--replace", game_of_three)

    with connected(url_of(machine)) as tx:  # this is all that its `unban` did after a rollback
        tx.execute(schema.players.update().values(banned_at=None))
        is_marked = schema.bans.c.mark == hash_id(BO, machine.token.encode())
        assert tx.execute(schema.bans.delete().where(is_marked)).rowcount == 1
        assert access.load_gate(tx).banned_ids == set()

    await machine.run("restore", "--replace", game_of_three)
    assert await banned(machine) == set()


def test_a_line_that_was_cut_short_means_nothing_and_spoils_no_other(tmp_path):
    path, first, second = tmp_path / "file", Ban(12, NOW).lifted(), Deletion.of(12, NOW)
    file.append(path, {first})
    content = path.read_bytes()

    for length in range(len(content) - 1):
        path.write_bytes(content[:length])
        file.append(path, {second})
        assert file.read(path) == {second}, length
    assert decisions.parse([first.line, second.line, f"banned {2**63} {NOW.isoformat()}"]) == {first, second}


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_leaves_the_file_to_the_owner_of_the_folder(tmp_path):
    os.chown(tmp_path, 4321, 4321)

    file.append(tmp_path / "file", set())

    status = (tmp_path / "file").stat()
    assert (status.st_uid, status.st_mode & 0o777) == (4321, 0o600)
