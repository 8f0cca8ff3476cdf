"""The file of deletions and bans is written with backups on or off, cheaply, and never fails in silence."""

from __future__ import annotations

import shutil
from collections import Counter
from datetime import timedelta

import pytest
from sqlalchemy import select

from codemojex.config.settings import Settings
from codemojex.monitoring import probe
from codemojex.monitoring.monitor import Monitor
from codemojex.play.people import access, decisions
from codemojex.play.people.decisions import Ban, Deletion
from codemojex.process.connections import with_own_folder
from codemojex.store import schema
from codemojex.upkeep.decisions import file, keeper
from codemojex.upkeep.decisions.merge import merge
from tests.store.backups.support import NOW, connected
from tests.support.statements import sent_by
from tests.support.waiting import until
from tests.upkeep.privacy.machine import BOT_ID

pytestmark = pytest.mark.slow

ADA, BO = 1, 2


def own_file(machine):
    return file.file_in(machine.backups, BOT_ID)


def settings_in(home, bot_id=BOT_ID, **values):
    return Settings(None, telegram_token=f"{bot_id}:{'x' * 35}", codemojex_home=home, **values)


@pytest.fixture
def parsed_lines(monkeypatch):
    """Counts the lines that are parsed, whether they come from the file or from the database."""
    count, parse = Counter(), decisions.parse

    def counting_parse(lines):
        count["lines"] += len(lines := list(lines))
        return parse(lines)

    monkeypatch.setattr(decisions, "parse", counting_parse)
    return count


@pytest.mark.thorough
async def test_with_backups_off_a_deletion_and_a_ban_outlive_the_database(machine):
    machine.variables["BACKUP_DIR"] = "off"
    async with machine.running_bot() as game:
        ada, bo = await game.person("Ada", id=ADA), await game.person("Bo", id=BO)
        for person in (ada, bo):
            await person.says("/start")
        await machine.run("backup", "game.backup")
        await ada.says("/privacy forget yes")
        await until(lambda: file.read(own_file(machine)))
    shutil.rmtree(machine.backups)  # the command must create the file again, with the earlier deletion
    await machine.run("player", "ban", "Bo")
    for database_file in machine.home.glob("codemojex.sqlite3*"):
        database_file.unlink()

    await machine.run("restore", "game.backup")

    with connected(f"sqlite:///{machine.home}/codemojex.sqlite3") as tx:
        assert tx.scalars(select(schema.players.c.id).where(schema.players.c.id > 0)).all() == [BO]
        assert access.load_gate(tx).banned_ids == {BO}


async def test_with_backups_off_the_bot_still_copies_the_decisions_of_other_machines(machine, monkeypatch):
    machine.variables["BACKUP_DIR"] = "off"
    monkeypatch.setattr(keeper, "_MERGE_INTERVAL_S", 0.05)
    async with machine.running_bot() as game:
        assert own_file(machine).exists()  # release 0.12.0 writes to the folder only if it exists
        await game.app.store.transact(lambda tx: access.ban(tx, BO, "mark", NOW))

        await until(lambda: file.read(own_file(machine)) == {Ban(BO, NOW)})


async def test_a_second_bot_in_one_home_uses_the_file_that_its_commands_use(tmp_path):
    await with_own_folder(settings_in(tmp_path, bot_id=8))
    settings = settings_in(tmp_path, backup_dir="off")

    settings_of_bot = await with_own_folder(settings)

    assert settings_of_bot.home != settings.home
    assert file.own_file(settings_of_bot, BOT_ID) == file.own_file(settings, BOT_ID)


@pytest.mark.parametrize("backup_dir", ["off", pytest.param("", marks=pytest.mark.thorough)])
async def test_the_backups_check_fails_until_the_file_can_be_written(machine, backup_dir, monkeypatch):
    monkeypatch.setattr(probe, "CACHE_TTL_S", 0)
    machine.variables |= {"BACKUP_DIR": backup_dir} if backup_dir else {}
    async with machine.running_bot() as game:
        monitor, decision_keeper = Monitor(game.app.watched, None), machine.part("DecisionKeeper")

        async def problems():
            return [each for each in await monitor.check() if each.what == "backups" and each.is_problem]

        assert await problems() == []
        own_file(machine).unlink()
        own_file(machine).mkdir()
        await (await game.person("Ada")).says("/start", "/privacy forget yes")
        await until(problems)
        [problem] = await problems()
        assert (problem.level.name, str(own_file(machine)) in problem.seen) == ("FAILED", True)

        own_file(machine).rmdir()
        decision_keeper.wake()
        await until(lambda: decision_keeper.problem is None)
        assert (await problems(), len(file.read(own_file(machine)))) == ([], 1)


@pytest.mark.thorough
async def test_doctor_reports_the_file_that_the_bot_cannot_write(machine):
    own_file(machine).mkdir(parents=True)
    async with machine.running_bot() as game:
        await Monitor(game.app.watched, None).check()

        output = await machine.run("doctor", code=1)

    assert any("backups" in line and str(own_file(machine)) in line for line in output.splitlines())


async def test_a_folder_that_cannot_be_created_is_no_problem_until_there_is_a_decision(store, tmp_path):
    (tmp_path / "backups").touch()
    settings = settings_in(tmp_path, backup_dir="off")

    assert (await merge(store, settings, BOT_ID, NOW)).problem is None
    assert (await merge(store, settings, BOT_ID, NOW, others={Ban(BO, NOW)})).problem is not None


async def test_a_command_does_not_create_a_backup_folder_whose_disk_may_be_unmounted(machine):
    machine.variables["BACKUP_DIR"] = str(folder := machine.folder / "disk/backups")

    output = await machine.run("player", "ban", str(BO))

    assert ("warning" in output, folder.parent.exists()) == (True, False)


async def test_a_deletion_reads_no_earlier_decisions(machine, parsed_lines):
    machine.variables["BACKUP_DIR"] = "off"
    machine.backups.mkdir()
    file.append(own_file(machine), {Deletion.of(id, NOW) for id in range(10, 2_010)})
    async with machine.running_bot() as game:
        ada = await game.person("Ada")
        await ada.says("/start")
        parsed_lines.clear()

        await ada.says("/privacy forget yes")
        await until(lambda: own_file(machine).read_text().count("\ndeleted ") == 2_001)

    assert parsed_lines["lines"] < 300
    assert own_file(machine).read_text().count("\ndeleted ") == 2_001


def test_an_unban_at_the_edge_of_the_lines_that_are_read_is_not_taken_for_its_ban(tmp_path):
    ban, path = Ban(BO, NOW), tmp_path / "file"
    padding = "#" * (file._TAIL_BYTES - len(ban.line) - 2)
    path.write_text(f"{ban.lifted().line}\n{padding}\n")

    file.append(path, {ban})

    assert file.read(path) == {ban, ban.lifted()}


async def test_replaying_bans_reads_each_once_in_a_fixed_number_of_statements(store, tmp_path, parsed_lines):
    settings, statement_counts = settings_in(tmp_path), []
    for ids in (range(1, 5), range(100, 400)):
        bans = {Ban(id, NOW + timedelta(seconds=id)) for id in ids}
        lifted = {ban.lifted() for ban in bans if ban.player_id % 2}
        parsed_lines.clear()
        with sent_by(store) as sent:
            banning = await merge(store, settings, BOT_ID, NOW, others=bans)
            unbanning = await merge(store, settings, BOT_ID, NOW, others=lifted)
        statement_counts.append(len(sent))

        assert (banning.changes["banned"], unbanning.changes["unbanned"]) == (len(bans), len(lifted))

    assert statement_counts[0] == statement_counts[1]
    assert parsed_lines["lines"] < 10 * len(bans)
    assert (await store.read(access.load_gate)).banned_ids == {2, 4, *range(100, 400, 2)}
    assert len(await store.read(lambda tx: tx.execute(select(schema.bans)).all())) == 2 * 152
