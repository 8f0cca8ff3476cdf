"""Saving the files that the bot sends, readable only by their owner."""

from __future__ import annotations

import io
import stat
from pathlib import Path

from codemojex.local.telegram import Person
from codemojex.local.terminal import ChatContext, chat
from codemojex.local.terminal.incoming import save_file
from tests.local.terminal.conftest import KEYS, EchoBot


async def request_file(echo: EchoBot, you: Person, folder: Path | None) -> str:
    stdout = io.StringIO()
    await chat(
        you,
        settled=echo.settled,
        keyboard=KEYS,
        context=ChatContext(downloads=folder),
        stdin=io.StringIO("file"),
        stdout=stdout,
        tty=False,
    )
    return stdout.getvalue()


async def test_a_file_is_saved_privately_and_its_path_is_printed(
    echo: EchoBot, you: Person, tmp_path: Path
) -> None:
    folder = tmp_path / "downloads"
    printed = await request_file(echo, you, folder)

    saved = folder / "you.json"
    assert f"[you.json, 10 bytes]\n(Saved to {saved}. Only you can read it.)" in printed
    assert saved.read_bytes() == b'{"you": 1}'
    assert stat.S_IMODE(saved.stat().st_mode) == 0o600
    assert stat.S_IMODE(folder.stat().st_mode) == 0o700


async def test_a_failure_to_save_a_file_is_reported(echo: EchoBot, you: Person, tmp_path: Path) -> None:
    taken = tmp_path / "taken"
    taken.write_text("")
    assert "(Couldn't save the file: File exists.)" in await request_file(echo, you, taken)


async def test_files_are_not_saved_without_a_downloads_folder(echo: EchoBot, you: Person) -> None:
    assert await request_file(echo, you, None) == "[you.json, 10 bytes]\n"


def test_saving_a_file_never_overwrites_or_escapes_the_folder(tmp_path: Path) -> None:
    names = [
        save_file(tmp_path, name, b"x").name for name in ("a.json", "a.json", "../a.json", "/etc/a", "..", "")
    ]
    assert names == ["a.json", "a-2.json", "a-3.json", "a", "file", "file-2"]
    assert sorted(path.name for path in tmp_path.iterdir()) == sorted(names)
