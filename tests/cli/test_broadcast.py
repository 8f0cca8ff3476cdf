"""`codemojex broadcast` sends only what the operator meant to send."""

import asyncio
import json
import os
import subprocess
import sys

import pytest

from codemojex.config.locales import LANGUAGES
from codemojex.upkeep.queries import broadcasts
from tests.play.makers import open_table

pytestmark = pytest.mark.slow


@pytest.fixture
def database_url(sqlite_url):
    return sqlite_url


@pytest.mark.parametrize("word", ["stop", " Cancel ", "status", "—dry-run", "/help"])
async def test_broadcast_text_that_resembles_a_subcommand_requires_the_yes_flag(cli, store, word):
    assert "--yes" in (await cli("broadcast", word, code=1)).stderr
    assert await store.read(broadcasts.latest) is None

    await cli("broadcast", word, "--yes")
    assert await store.read(broadcasts.is_running)


async def test_non_interactive_broadcast_needs_no_confirmation(cli, store):
    await open_table(store)

    async def run(*words):
        return json.loads((await cli("broadcast", *words, "--json")).stdout)

    assert "4,000" in (await cli("broadcast", "x" * 4_000, code=1)).stderr
    assert (await run("Hello", "--dry-run"))["started"] is False
    assert (await run("Stop by on Sunday"))["recipients"] == dict.fromkeys(LANGUAGES, 0) | {"en": 1}
    assert await run("--stop", "--dry-run") == {"stopped": False, "skipped": 1}
    assert (await run())["remaining"] == 1
    assert await run("--stop") == {"stopped": True, "skipped": 1}
    assert await run("--stop", "--dry-run") == {"stopped": False, "skipped": 0}
    assert await run("--stop") == {"stopped": False, "skipped": 0}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
async def test_dash_reads_the_text_however_it_was_saved(cli, store, encoding):
    async def texts(*words, stdin=b""):
        return json.loads((await cli("broadcast", "--dry-run", "--json", *words, stdin=stdin)).stdout)[
            "texts"
        ]

    text = "Привет <b>\n\n🍎 Sunday 👩\u200d💻"
    saved = f"{text}\n".replace("\n", "\r\n").encode(encoding)

    assert await texts("-", stdin=saved) == await texts(text)
    assert await texts("Hi", "--ru", "-", stdin=saved) == await texts("Hi", "--ru", text)


@pytest.mark.parametrize(
    ("line", "stdin", "cause"),
    [
        ("-", b"y\n", "--yes"),
        ("Hi --translation es=-", b"Hola", "--yes"),
        ("- --yes", b"\xef\xbb\xbf\r\n", "empty"),
        ("- --yes", "Привет".encode("cp1251"), "unknown encoding; save the file as UTF-8"),
        ("- --yes", b"\x1b[1mHi", "control characters"),
        ("- --yes", "Привет".encode("utf-16-le"), "UTF-8"),
        ("- --yes", "Hi".encode("utf-32"), "must be in UTF-8"),
        ("- --yes", b"x" * 100_000, "at most"),
        ("- --ru - --yes", b"Hi", "only one"),
        ("notice.txt", b"", "- < notice.txt"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
async def test_unusable_or_unconfirmed_input_sends_nothing(cli, store, short_folder, line, stdin, cause):
    (short_folder / "notice.txt").write_text("Hi")

    assert cause in (await cli("broadcast", *line.split(), stdin=stdin, code=1)).stderr
    assert await store.read(broadcasts.latest) is None


async def test_text_from_standard_input_is_sent_with_the_yes_flag(cli, store):
    await cli("broadcast", "-", "--yes", stdin="Hi")

    assert await store.read(broadcasts.is_running)


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.parametrize(
    ("answer", "sent", "piped"),
    [(b"y\n", True, False), (b"\n", False, False), (b"y\n", True, True)],
    ids=["yes", "enter", "piped"],
)
async def test_interactive_broadcast_shows_a_preview_and_asks_for_confirmation(
    short_folder, store, database_url, answer, sent, piped
):
    await open_table(store)

    code, screen = await asyncio.to_thread(_broadcast_on_terminal, short_folder, database_url, answer, piped)

    assert b"We move on Sunday" in screen
    assert b"Send to 1 player?" in screen
    assert (code, await store.read(broadcasts.is_running)) == (0 if sent else 1, sent)


def _broadcast_on_terminal(folder, database_url, answer, piped):
    ours, theirs = os.openpty()
    with open(ours, "r+b", buffering=0) as keyboard, open(theirs, "r+b", buffering=0) as terminal:
        keyboard.write(answer)
        done = subprocess.run(
            [sys.executable, "-m", "codemojex", "broadcast", "-" if piped else "We move on Sunday"],
            env={"DATABASE_URL": database_url, "CODEMOJEX_HOME": str(folder)},
            cwd=folder,
            **({"input": b"We move on Sunday"} if piped else {"stdin": terminal}),
            stdout=terminal,
            stderr=terminal,
            timeout=100,
        )
        terminal.write(b"<end>")
        screen = b""
        while b"<end>" not in screen:
            screen += keyboard.read(4_096)
    return done.returncode, screen
