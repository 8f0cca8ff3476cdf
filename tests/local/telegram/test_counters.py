"""Counters never reuse a number, even if the state file is damaged or cannot be written."""

from __future__ import annotations

import errno
import os
from pathlib import Path

import pytest
import telegram

from codemojex.local.telegram import CannotDo, LocalTelegram, Person
from codemojex.local.telegram.world import Counters
from codemojex.local.terminal.buttons import send
from codemojex.local.terminal.letters import Letters
from tests.local.telegram.conftest import Call


@pytest.fixture
def full_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(path: Path, *_: object, **__: object) -> int:
        raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC), str(path))

    monkeypatch.setattr(Path, "write_text", refuse)


@pytest.fixture
def state_file(tg: LocalTelegram, tmp_path: Path) -> Path:
    """Give the running Telegram fresh counters with a state file, and return its path."""
    path = tmp_path / "telegram.json"
    tg.world.counters = Counters(path)
    return path


def test_counters_continue_above_earlier_numbers_after_a_restart(tmp_path: Path) -> None:
    first = Counters(tmp_path / "state.json")
    used = [first.next("update") for _ in range(3)]
    assert Counters(tmp_path / "state.json").next("update") > used[-1]


@pytest.mark.parametrize("content", [b"", bytes(40), b"[]", b'{"update": null}'])
def test_a_damaged_state_file_is_treated_as_missing(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "state.json"
    used = Counters(path).next("update")

    path.write_bytes(content)

    # Counters restart from the current time, so they do not go back.
    assert Counters(path).next("update") >= used


@pytest.mark.usefixtures("full_disk")
def test_full_disk_raises_cannot_do_error_caused_by_the_os_error(tmp_path: Path) -> None:
    counters = Counters(tmp_path / "state.json")
    for act in (lambda: counters.next("update"), lambda: counters.advance_past("update", 10**12)):
        with pytest.raises(
            CannotDo, match=r"state\.json cannot be written: No space left on device"
        ) as raised:
            act()
        assert isinstance(raised.value.__cause__, OSError)


def test_counter_issues_no_number_until_the_state_file_is_written(tmp_path: Path) -> None:
    # A file is in the way, so the folder cannot be created.
    (tmp_path / "home").write_text("")
    counters = Counters(tmp_path / "home" / "state.json")
    for _ in range(2):
        with pytest.raises(CannotDo):
            counters.next("update")

    (tmp_path / "home").unlink()
    number = counters.next("update")

    assert Counters(tmp_path / "home" / "state.json").next("update") > number
    assert [path.name for path in (tmp_path / "home").iterdir()] == ["state.json"]


async def test_the_terminal_reports_a_full_disk_when_sending(
    ada: Person, state_file: Path, full_disk: None
) -> None:
    note = await send(ada, "/new", Letters(()))
    assert note is not None
    assert note.startswith("Couldn't send that: ")
    assert note.endswith("telegram.json cannot be written: No space left on device.")


@pytest.mark.thorough
@pytest.mark.slow
async def test_send_message_returns_500_on_a_full_disk_and_succeeds_on_retry(
    state_file: Path, ada: Person, bot: telegram.Bot, call: Call, monkeypatch: pytest.MonkeyPatch
) -> None:
    await ada.send("/new")
    await bot.get_updates(timeout=0)

    # Use up the reserved block of ids, so that the state file must be written again.
    with monkeypatch.context() as full:
        full.setattr(Path, "write_text", lambda *_: (_ for _ in ()).throw(OSError(errno.ENOSPC, "full")))
        answers = [await call("sendMessage", chat_id=ada.id, text="hi") for _ in range(1_001)]

    assert answers[0][0] == 200
    assert (answers[-1][0], answers[-1][1]["ok"]) == (500, False)
    assert "telegram.json cannot be written: full" in answers[-1][1]["description"]
    assert (await call("sendMessage", chat_id=ada.id, text="hi"))[0] == 200
