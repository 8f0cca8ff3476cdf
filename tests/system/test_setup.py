"""Setting up a bot from a token: `codemojex init` and `codemojex webhook`."""

from __future__ import annotations

import asyncio
import json
import shutil
from functools import partial

import pytest
from dotenv import dotenv_values
from telegram.error import BadRequest

from codemojex.cli.bot_api import call_telegram
from codemojex.cli.settings import env_template
from codemojex.config.errors import CommandError
from codemojex.config.settings import Settings
from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision
from codemojex.store.engine import open_store
from tests.play.makers import open_table
from tests.support.commands import run_codemojex
from tests.support.waiting import until

OTHER = "8000000001:anotherBotsTokenThatNobodyKnows0000"
SECRET = "whatTelegramRepeats"


@pytest.fixture
async def init(short_folder):
    """A valid token, and a function that runs `codemojex init` in an empty folder against a local Telegram."""
    async with LocalTelegram() as telegram:
        run = partial(run_codemojex, "init", home=short_folder, TELEGRAM_API_URL=telegram.url)
        yield telegram.token, lambda *words, **more: asyncio.to_thread(partial(run, *words), **more)


async def test_init_needs_only_a_token(init, short_folder):
    token, run = init

    refused = await run(stdin=f"{token}\n", GUESS_QUEUE="cm two")

    # An invalid setting is reported before anything is written.
    file = short_folder / ".env"
    assert refused.returncode == 1
    assert "GUESS_QUEUE" in refused.stderr
    assert not file.exists()

    made = await run(stdin=f"{token}\n")

    assert made.returncode == 0, made.stderr
    assert file.stat().st_mode & 0o777 == 0o600
    assert f"TELEGRAM_TOKEN={token}\n" in file.read_text()
    assert (short_folder / "codemojex.sqlite3").exists()
    picture = made.stdout.partition("/setuserpic")[2].splitlines()[1].strip()
    assert (short_folder / picture).read_bytes().startswith(b"\x89PNG")
    assert made.stdout.endswith("codemojex up\n")
    assert token not in made.stdout + made.stderr


async def test_init_saves_the_path_of_a_secret_instead_of_its_value(init, short_folder):
    token, run = init
    file = short_folder / ".env"
    file.write_text(f"TELEGRAM_TOKEN={OTHER}\n")
    (short_folder / "token").write_text(token)

    refused = await run(TELEGRAM_TOKEN_FILE="token")
    made = await run("--replace", TELEGRAM_TOKEN_FILE="token")
    again = await run()

    assert (refused.returncode, made.returncode, again.returncode) == (1, 0, 0), made.stderr + again.stderr
    assert dotenv_values(file).items() >= {"TELEGRAM_TOKEN": "", "TELEGRAM_TOKEN_FILE": "token"}.items()
    assert token not in file.read_text() + made.stdout + again.stdout


async def test_init_keeps_existing_settings_unless_replace_is_given(init, short_folder):
    token, run = init
    file = short_folder / ".env"
    file.write_text(
        f"# TELEGRAM_TOKEN= mine\nTELEGRAM_TOKEN=\nLOG_LEVEL=ERROR # quiet\nOTHERS='a b'\nDATABASE_URL=sqlite:///{short_folder}/x\n"
    )
    file.chmod(0o644)

    first = await run(TELEGRAM_TOKEN=token)
    written = file.read_text()
    refused = await run(LOG_LEVEL="INFO")
    unknown = await run(TELEGRAM_TOKEN=OTHER)

    assert first.returncode == 0, first.stderr
    assert written.startswith(
        f"# TELEGRAM_TOKEN= mine\nTELEGRAM_TOKEN={token}\nLOG_LEVEL=ERROR # quiet\nOTHERS='a b'\n"
    )
    assert file.stat().st_mode & 0o777 == 0o600
    assert (short_folder / "x").exists()
    assert refused.returncode == unknown.returncode == 1
    assert "LOG_LEVEL" in refused.stderr
    assert "@BotFather" in unknown.stderr
    assert file.read_text() == written

    changed = await run("--replace", LOG_LEVEL="INFO")

    assert changed.returncode == 0, changed.stderr
    assert file.read_text() == written.replace("ERROR # quiet", "INFO")


def _retention(folder):
    written = dotenv_values(folder / ".env")
    return [written.get(f"{name}_KEPT_DAYS") for name in ("NOTICES", "GAMES", "POISON")]


async def test_init_enables_retention_for_a_new_database_and_says_so(init, short_folder):
    token, run = init

    done = await run(TELEGRAM_TOKEN=token, NOTICES_KEPT_DAYS="0")

    assert _retention(short_folder) == ["0", None, "14"]
    assert "wrote POISON_KEPT_DAYS=14" in done.stdout
    assert "keeping sent messages forever, games forever" in done.stdout


async def test_init_interrupted_after_creating_the_database_has_saved_every_setting(
    init, short_folder, monkeypatch
):
    token, run = init
    upgrade = revision.upgrade

    def upgrade_then_interrupt(*arguments):
        upgrade(*arguments)
        raise KeyboardInterrupt

    monkeypatch.setattr(revision, "upgrade", upgrade_then_interrupt)

    assert (await run(TELEGRAM_TOKEN=token)).returncode == 130
    assert _retention(short_folder) == ["14", None, "14"]


async def test_init_offers_alerts_only_if_it_asked_for_the_token(init, monkeypatch):
    token, run = init
    offers = []
    monkeypatch.setattr(
        "codemojex.cli.setup.offer_alerts", lambda settings, _: offers.append(settings.token())
    )

    await run(stdin=token)
    await run()

    assert offers == [token]


async def test_init_saves_the_token_if_the_database_is_unavailable(init, short_folder):
    token, run = init

    done = await run(TELEGRAM_TOKEN=token, DATABASE_URL=f"postgresql:///game?host={short_folder}")

    assert done.returncode == 1
    assert dotenv_values(short_folder / ".env")["TELEGRAM_TOKEN"] == token


@pytest.mark.parametrize(
    ("description", "blames_the_url"),
    [("Chat not found", False), ("Bad webhook: failed to resolve host", True)],
)
async def test_only_a_rejected_webhook_is_blamed_on_its_url(description, blames_the_url):
    async def reject(_):
        raise BadRequest(description)

    async with LocalTelegram() as telegram:
        settings = Settings(None, telegram_api_url=telegram.url, telegram_token=telegram.token)
        with pytest.raises(CommandError, match=description) as raised:
            await asyncio.to_thread(call_telegram, settings, reject)

    assert ("WEBHOOK_URL" in str(raised.value)) is blames_the_url


async def test_init_leaves_retention_off_for_an_existing_database(init, short_folder, database_url):
    token, run = init

    done = await run(TELEGRAM_TOKEN=token, DATABASE_URL=database_url)

    assert _retention(short_folder) == [None, None, None]
    assert "games forever" in done.stdout


async def test_init_leaves_retention_off_in_a_copy_of_the_example_file(init, short_folder):
    token, run = init
    (short_folder / ".env").write_text(env_template())

    done = await run("--replace", TELEGRAM_TOKEN=token)

    assert _retention(short_folder) == ["0", "0", "0"]
    assert "games forever" in done.stdout


@pytest.mark.parametrize("existing", [None, "LOG_LEVEL=error\r\n"])
async def test_init_writes_to_the_path_given_by_the_env_file_option(short_folder, sqlite_url, existing):
    file = short_folder / "bot.env"
    if existing:
        file.write_text(existing, "utf-16")
    async with LocalTelegram() as telegram:
        given = {"TELEGRAM_API_URL": telegram.url, "DATABASE_URL": sqlite_url, "stdin": telegram.token}
        done = await asyncio.to_thread(
            run_codemojex, "--env-file", "bot.env", "init", "--json", home=short_folder, **given
        )

    assert json.loads(done.stdout).items() >= {"ok": True, "file": str(file), "data_left_in": None}.items()
    assert dotenv_values(file)["TELEGRAM_TOKEN"] == telegram.token
    assert dotenv_values(file).get("LOG_LEVEL") == (existing and "error")
    assert not (short_folder / ".env").exists()


@pytest.mark.parametrize("old_name", ["codemojex.sqlite3", "named.sqlite3"])
async def test_init_points_to_db_copy_when_data_would_be_left_behind(
    init, short_folder, sqlite_url, old_name
):
    token, run = init
    old = f"sqlite:///{shutil.copy(sqlite_url.partition(':///')[2], short_folder / old_name)}"
    store = open_store(old)
    await open_table(store)
    await store.aclose()
    if old_name == "named.sqlite3":
        (short_folder / ".env").write_text(f"DATABASE_URL={old}\n")

    done = await run("--replace", TELEGRAM_TOKEN=token, DATABASE_URL=f"sqlite:///{short_folder}/new")

    assert f"DATABASE_URL={old} codemojex db copy TARGET_URL" in done.stdout
    assert _retention(short_folder) == [None, None, None]


async def test_init_refuses_an_oversized_token(init):
    _, run = init
    assert "at most 1,024" in (await run(stdin="1:" + "x" * 2_000)).stderr


HOOK = "http://127.0.0.1:9/hook"  # nothing listens on this port


async def test_webhook_can_be_set_inspected_and_deleted(short_folder):
    async with LocalTelegram() as telegram:
        # Leave one update pending.
        await telegram.person("Ada").start()
        here = {"home": short_folder, "TELEGRAM_API_URL": telegram.url, "TELEGRAM_TOKEN": telegram.token}

        async def run_command(*words: str, code: int = 0, **more: str) -> str:
            done = await asyncio.to_thread(partial(run_codemojex, "webhook", *words, **(here | more)))
            assert (done.returncode, telegram.token in done.stdout + done.stderr) == (code, False), done
            assert SECRET not in done.stdout + done.stderr
            return done.stdout + done.stderr

        # Each error names its fix.
        assert "WEBHOOK_URL is not set" in await run_command("set", code=1)
        assert "WEBHOOK_SECRET" in await run_command("set", code=1, WEBHOOK_URL=HOOK)
        assert "@BotFather" in await run_command("info", code=1, TELEGRAM_TOKEN=OTHER)
        assert "none" in await run_command("info")

        assert json.loads(await run_command("set", "--json", WEBHOOK_URL=HOOK, WEBHOOK_SECRET=SECRET)) == {
            "url": HOOK
        }

        async def failed() -> bool:
            return telegram.world.webhook_pusher.last_error is not None

        await until(failed, "Telegram has tried to post")

        found = json.loads(await run_command("info", "--json"))
        assert (found["url"], found["waiting"], "refused" in found["last_error"].lower()) == (HOOK, 1, True)
        assert "message" in found["allowed_updates"]
        assert "WEBHOOK_LISTEN" in await run_command("info", WEBHOOK_URL=HOOK)
        assert telegram.world.webhook_pusher.webhook.secret == SECRET

        kept, lost = await run_command("delete"), await run_command("delete", "--drop-waiting")

        assert ("kept: 1" in kept, "discarded: 1" in lost) == (True, True)
        assert json.loads(await run_command("info", "--json"))["waiting"] == 0
        assert json.loads(await run_command("delete", "--json")) == {"waiting": 0, "dropped": False}

        await telegram.person("Bert").start()
        await run_command("set", "--drop-waiting", WEBHOOK_URL=HOOK, WEBHOOK_SECRET=SECRET)
        assert json.loads(await run_command("info", "--json")).items() >= {"url": HOOK, "waiting": 0}.items()
