"""`emq work` in one process."""

from __future__ import annotations

import asyncio
import json
import shutil
import signal
import sys
import threading
from pathlib import Path
from urllib.request import urlopen

import pytest
import typer

import emq
from emq.cli import work as command
from emq.cli.main import _command, app
from emq.cli.runner.config import Config
from emq.cli.runner.loading import LoadError, load_handler, load_options
from emq.cli.runner.shutdown import Shutdown, keeping_process
from emq.testing import held_job
from tests.emq.control.work_command import LETTERS, Work
from tests.emq.core.makers import pairs
from tests.support.proxy import FaultProxy


@pytest.mark.slow
async def test_until_empty_leaves_jobs_that_are_due_later(work: Work, jobs: emq.Queue, queue: str) -> None:
    await jobs.enqueue_many([(id, f"letter {n}") for n, (id, _) in enumerate(pairs(3))])
    await jobs.enqueue_in(*pairs(1)[0], delay_ms=600_000)

    code, lines, log = await work("letters:send", "--until-empty", "--concurrency", "1")

    assert (code, lines) == (0, ["sent letter 0", "sent letter 1", "sent letter 2"])
    assert f"working on {queue}" in log
    assert "without an outbox" in log
    assert "jobs done: 3" in log
    assert "0 held by other workers, and 1 delayed" in log
    assert (await jobs.counts()).scheduled == 1


@pytest.mark.thorough
@pytest.mark.slow
async def test_until_empty_processes_jobs_that_handlers_enqueue_in_other_queues(
    work: Work, jobs: emq.Queue, queue: str
) -> None:
    other = f"{queue}.other"
    await jobs.enqueue(emq.mint("JOB"), f"!{other} {queue} {other}")

    code, lines, _ = await work("letters:forward", other, queue, "--until-empty", "--json")

    assert code == 0
    assert [json.loads(line) for line in lines[4:]] == [
        {"queue": name, "lane": None, "outcome": "ended", "completed": 2, "retried": 0, "dead": 0}
        for name in (queue, other)
    ]


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("handler", ["letters:hang_in_thread", "letters:ignore_cancellation"])
async def test_until_empty_exits_although_a_timed_out_handler_never_returns(
    work: Work, jobs: emq.Queue, handler: str
) -> None:
    await jobs.enqueue_many(pairs(1))
    code, _, _ = await work(handler, "--until-empty", "--timeout", "0.1", "--attempts", "1", "--grace", "0")

    assert (code, (await jobs.counts()).dead) == (0, 1)


@pytest.mark.thorough
@pytest.mark.slow
async def test_process_forked_by_a_handler_exits_on_its_first_signal(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    code, lines, _ = await work("letters:compute", "--until-empty")

    assert (code, lines) == (0, [f"ended by {signal.SIGTERM.value}"])


@pytest.mark.thorough
@pytest.mark.slow
async def test_batch_calls_the_handler_with_lists(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(3))
    code, lines, _ = await work("letters:count", "--until-empty", "--batch", "2")

    assert (code, lines) == (0, ["counted 2", "counted 1"])


@pytest.mark.slow
async def test_job_that_exhausts_its_attempts_is_dead_lettered(
    work: Work, conn: emq.Connector, queue: str
) -> None:
    await conn.queue(queue).enqueue_many(pairs(1))
    code, _, log = await work("letters:fail", "--until-empty", "--attempts", "1")

    assert code == 0
    assert "dead: 1" in log
    (letter,) = await conn.queue(queue).dead_letters.browse()
    assert "no address" in letter.reason


@pytest.mark.thorough
@pytest.mark.slow
async def test_middleware_runs_outermost_first_and_the_log_level_applies(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue(emq.mint("JOB"), "it")
    middleware = ("--middleware", "letters:outer", "--middleware", "letters:inner")
    code, lines, log = await work("letters:send", "--until-empty", *middleware, "--log-level", "WARNING")

    assert (code, lines) == (0, ["outer", "inner", "sent it"])
    assert " INFO " not in log


@pytest.mark.thorough
@pytest.mark.slow
async def test_the_lifespan_is_entered_once_and_shared_by_all_queues(
    work: Work, conn: emq.Connector, queue: str
) -> None:
    queues = [queue, f"{queue}.other"]
    for name in queues:
        await conn.queue(name).enqueue_many(pairs(1))

    running = await work.start("letters:show_state", queues[1], "--lifespan", "letters:lifespan")
    startup, *handled = [await running.line() for _ in range(3)]
    code, lines, _ = await running.ended(signal.SIGTERM)

    pid = running.process.pid
    assert (startup, code, lines) == (f"startup {pid}", 0, [f"shutdown {pid}"])
    assert sorted(handled) == [f"{name} {pid}" for name in queues]


@pytest.mark.thorough
@pytest.mark.slow
async def test_a_failed_startup_claims_nothing(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    (work.folder / "broken").touch()
    code, lines, log = await work("letters:send", "--lifespan", "letters:lifespan")

    assert (code, lines, (await jobs.counts()).pending) == (1, [], 1)
    assert 'letters.py", line' in log
    assert log.endswith("emq: the lifespan failed during startup: ConnectionRefusedError: no database\n")


async def test_a_failed_shutdown_is_logged_and_exits_with_code_1(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue(emq.mint("JOB"), "it")
    running = await work.start("letters:send", "--lifespan", "letters:lifespan")
    assert [await running.line() for _ in range(2)] == [f"startup {running.process.pid}", "sent it"]
    (work.folder / "broken").touch()

    code, lines, log = await running.ended(signal.SIGTERM)

    assert (code, lines) == (1, [])
    assert "ConnectionRefusedError: no database" in log


@pytest.mark.thorough
@pytest.mark.slow
async def test_signal_interrupts_worker_startup(work: Work) -> None:
    running = await work.start("letters:send", "--lifespan", "letters:endless_startup")
    assert await running.line() == "begun"

    assert await running.ended(signal.SIGTERM) == (0, [], "")


@pytest.mark.slow
async def test_a_signal_lets_a_running_job_finish(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:wait_for_file", "--grace", "60")
    assert await running.line() == "begun"

    running.process.send_signal(signal.SIGTERM)
    (work.folder / "go").touch()
    code, lines, log = await running.ended()

    assert (code, lines) == (0, ["ended"])
    assert "jobs done: 1" in log


@pytest.mark.thorough
@pytest.mark.slow
async def test_a_shutdown_says_how_long_it_waits_for_running_jobs(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:wait_for_file", "--grace", "0.5")
    assert await running.line() == "begun"

    _, _, log = await running.ended(signal.SIGTERM)

    assert log.count("jobs that still run in 0.5 s are interrupted") == 1


@pytest.mark.slow
async def test_a_shutdown_waits_for_a_job_with_a_single_attempt(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:wait_for_file", "--attempts", "1")
    assert await running.line() == "begun"

    running.process.send_signal(signal.SIGTERM)
    await running.logged("must not be interrupted")
    (work.folder / "go").touch()

    assert ((await running.ended())[0], (await jobs.counts()).completed) == (0, 1)


async def test_the_deadline_counts_only_once_no_job_must_finish_and_needs_no_event_loop(monkeypatch) -> None:
    exited, counts = threading.Event(), [0, 1, 2]
    monkeypatch.setattr(Shutdown, "_exit", lambda _: exited.set())

    with keeping_process():
        Shutdown(0, escalate=False).on_signal(lambda: None, wait_while=counts.pop)
        signal.raise_signal(signal.SIGTERM)

        assert (exited.wait(60), counts) == (True, [])


@pytest.mark.slow
async def test_a_job_that_outlasts_the_grace_period_is_released(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:hang", "--grace", "0", "--attempts", "1", "--rerun-interrupted")
    assert await running.line() == "begun"

    code, _, _ = await running.ended(signal.SIGTERM)

    assert (code, (await jobs.claim()).attempt) == (0, 1)


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("handler", ["letters:hang", "letters:block"])
async def test_a_second_signal_exits_at_once(work: Work, jobs: emq.Queue, handler: str) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start(handler, "--grace", "600")
    assert await running.line() == "begun"

    running.process.send_signal(signal.SIGINT)
    code, _, _ = await running.ended_by_repeating(signal.SIGTERM)

    assert (code, (await jobs.counts()).active) == (-signal.SIGTERM, 1)


@pytest.mark.thorough
@pytest.mark.slow
async def test_a_handler_that_blocks_the_loop_does_not_prevent_the_exit(work: Work, jobs: emq.Queue) -> None:
    await jobs.enqueue_many(pairs(1))
    running = await work.start("letters:block", "--grace", "0")
    assert await running.line() == "begun"

    code, _, log = await running.ended(signal.SIGTERM)

    assert code == 0
    assert "exiting anyway" in log


@pytest.mark.thorough
@pytest.mark.slow
async def test_work_waits_for_an_unavailable_server(work: Work, valkey_url: str, jobs: emq.Queue) -> None:
    await jobs.enqueue(emq.mint("JOB"), "a letter")
    async with FaultProxy(valkey_url) as proxy:
        await proxy.stop()
        running = await work.start("letters:send", "--until-empty", "--url", proxy.url)
        await running.logged("retrying")

        await proxy.start()
        code, lines, _ = await running.ended()
    assert (code, lines) == (0, ["sent a letter"])


@pytest.mark.thorough
@pytest.mark.slow
async def test_signal_interrupts_waiting_for_the_server(work: Work) -> None:
    running = await work.start("letters:send", "--url", f"unix://{work.folder}/none")
    await running.logged("retrying")

    assert await running.ended(signal.SIGTERM) == (0, [], "")


@pytest.mark.slow
async def test_metrics_cover_every_queue(work: Work, queue: str) -> None:
    running = await work.start("letters:send", f"{queue}.other", "--metrics", "0")
    port = int((await running.logged("on port")).split()[-1])
    await running.logged("working on")

    text = await asyncio.to_thread(lambda: urlopen(f"http://127.0.0.1:{port}/metrics").read().decode())
    code, _, _ = await running.ended(signal.SIGTERM)

    assert code == 0
    for name in (queue, f"{queue}.other"):
        assert f'emq_jobs{{queue="{name}",state="pending"}} 0.0' in text
        assert f'emq_worker_held{{queue="{name}"}} 0.0' in text


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("more", [(), ("--processes", "3")])
async def test_missing_handler_gives_a_one_line_usage_error(work: Work, more: tuple[str, ...]) -> None:
    code, lines, log = await work("lettres:send", *more)

    assert (code, lines) == (2, [])
    assert log.startswith("emq: ")
    assert "module lettres is not installed" in log
    assert len(log.splitlines()) == 1


def parsed(*arguments: str) -> Config:
    """Return the settings that a command line produces, without running it."""
    configs: list[Config] = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(command, "run_process", configs.append)
        _command(app)(["work", "letters:send", *arguments], standalone_mode=False)
    return configs[0]


def test_flags_become_worker_options() -> None:
    default, given = parsed("mail"), parsed("mail", "--prefetch", "0", "--grace", "1.5", "--backoff", "5")

    def summary(options: emq.WorkerOptions) -> tuple[object, ...]:
        return options.prefetch, options.grace_ms, repr(options.backoff)

    assert summary(default.options()) == (None, 7_000, "exponential(first_ms=1000, cap_ms=60000)")
    assert summary(given.options()) == (0, 1_500, "fixed(ms=5000)")
    assert default.shutdown_s == 9


def test_every_queue_name_is_checked_before_connecting() -> None:
    with pytest.raises(emq.errors.MalformedQueue):
        parsed("mail", "my queue")


@pytest.mark.parametrize(
    "arguments",
    [
        *(f"--backoff {wrong}" for wrong in ("soon", "60:1", "-1", ":", "inf", "nan")),
        *(f"--grace {wrong}" for wrong in ("-1", "inf", "nan")),
        "--prefetch -1",
        "--processes 0",
        "--max-jobs 0",
        "--max-memory 0",
        "--liveness soon",
        *(f"--remember {wrong}" for wrong in ("-1", "inf", "nan")),
        "--log-level loud",
        "--metrics 65535 --processes 2",
    ],
)
def test_an_invalid_value_is_a_usage_error_that_names_its_flag(arguments: str) -> None:
    with pytest.raises(typer.BadParameter) as raised:
        parsed("mail", *arguments.split())
    assert arguments.split()[0] in raised.value.format_message()


def test_several_processes_cannot_share_a_fixed_node_id(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EMQ_NODE", "7")
    with pytest.raises(typer.BadParameter, match="EMQ_NODE"):
        parsed("mail", "--processes", "2")


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with a module `letters` that has not been imported."""
    shutil.copy(LETTERS, tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", sys.path[:])
    monkeypatch.delitem(sys.modules, "letters", raising=False)
    return tmp_path


@pytest.mark.parametrize("handler", ["letters:greet", "letters:several"])
async def test_the_handler_can_be_one_task_or_several(
    here: Path, capsys: pytest.CaptureFixture[str], handler: str
) -> None:
    await load_handler(handler).run(held_job('{"task":"greet","arguments":{"name":"Ada"}}'))
    assert capsys.readouterr().out == "hello Ada\n"


@pytest.mark.parametrize("module", ["my-tasks", "01_tasks"])
def test_the_name_of_the_handlers_module_need_not_be_an_identifier(here: Path, module: str) -> None:
    (here / f"{module}.py").write_text("async def send(job): ...")
    assert load_handler(f"{module}:send").__module__ == module


@pytest.mark.parametrize(
    ("handler", "message"),
    [
        ("letters", "must be MODULE:NAME"),
        ("./letters.py:send", "not a file path"),
        (r"C:\My Jobs\letters.py:send", "not a file path"),
        ("C:/jobs/letters.py:send", "not a file path"),
        (r"jobs\letters:send", "not a file path"),
        ("letters.py:send", "use letters:send"),
        ("lettres:send", "module lettres is not installed, and is not in {folder}"),
        ("letters.more:send", "module letters.more is not installed"),
        ("letters:sned", "{folder}/letters.py does not define sned"),
        ("letters:plain", "must be an async function"),
    ],
)
def test_an_unusable_handler_is_explained(here: Path, handler: str, message: str) -> None:
    with pytest.raises(LoadError) as raised:
        load_handler(handler)
    assert message.format(folder=here) in str(raised.value)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--middleware letters", "--middleware must be MODULE:NAME"),
        ("--middleware letters:plain", "must be an async function"),
        ("--middleware letters:send", "takes other arguments"),
        ("--lifespan letters:send", "asynccontextmanager"),
        ("--lifespan letters:plain", "without arguments"),
    ],
)
def test_an_unusable_middleware_or_lifespan_is_explained(here: Path, arguments: str, message: str) -> None:
    with pytest.raises(LoadError, match=message):
        load_options(parsed("mail", *arguments.split()))


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("import a_module_that_is_not_there", "No module named 'a_module_that_is_not_there'"),
        ("1 +", "SyntaxError"),
    ],
)
def test_a_failed_import_shows_the_traceback_of_the_module(
    here: Path, capsys: pytest.CaptureFixture[str], text: str, reason: str
) -> None:
    (here / "broken.py").write_text(text)
    with pytest.raises(LoadError, match=f"cannot import broken: .*{reason}"):
        load_handler("broken:send")
    shown = capsys.readouterr().err
    assert f'{here}/broken.py", line 1' in shown
    assert "importlib" not in shown


ECHOING = """
import signal
from emq.support import signals
from letters import *

signals.time = type("Time", (), {"sleep": lambda _: (signal.raise_signal(signal.SIGTERM), say("echoed"))})
"""


@pytest.mark.slow
async def test_a_signal_that_arrives_twice_counts_once(work: Work, jobs: emq.Queue) -> None:
    (work.folder / "echoing.py").write_text(ECHOING)
    await jobs.enqueue_many(pairs(1))
    running = await work.start("echoing:wait_for_file", "--grace", "600")
    assert await running.line() == "begun"

    running.process.send_signal(signal.SIGTERM)
    assert await running.line() == "echoed"
    (work.folder / "go").touch()

    assert (await running.ended())[:2] == (0, ["ended"])
