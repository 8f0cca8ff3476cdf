"""`emq work`: a function of one's own works on a queue until it is empty, or until a signal."""

from __future__ import annotations

import asyncio
import os
import signal
import subprocess
import sys
from pathlib import Path
from urllib.request import urlopen

import pytest
import typer

import emq
from emq.cli.work import _backoff, _load
from emq.cli.work import work as work_on
from emq.testing import held_job
from tests.emq.core.makers import pairs
from tests.proxy import FaultProxy

LETTERS = """
import asyncio, multiprocessing, time
import emq

async def send(job):
    print("sent", job.payload.decode(), flush=True)

async def count(jobs):
    print("counted", len(jobs), flush=True)

async def fail(job):
    raise RuntimeError("no address")

async def hang(job):
    print("begun", flush=True)
    await asyncio.sleep(3600)

async def block(job):
    print("begun", flush=True)
    time.sleep(3600)

def sleep(begun):
    begun.set()
    time.sleep(3600)

async def compute(job):
    fork = multiprocessing.get_context("fork")
    begun = fork.Event()
    child = fork.Process(target=sleep, args=(begun,))
    child.start()
    await asyncio.to_thread(begun.wait)  # Python forgets a signal that comes while it forks
    child.terminate()
    await asyncio.to_thread(child.join)
    print("ended by", -child.exitcode, flush=True)

async def take_a_moment(job):
    print("begun", flush=True)
    await asyncio.sleep(0.1)
    print("ended", flush=True)

@emq.task
async def greet(name: str):
    print("hello", name, flush=True)

several = emq.tasks(greet)

def plain(job): ...
"""


class Work:
    """Runs `emq work` in a folder with a module `letters`."""

    def __init__(self, folder: Path, url: str, queue: str) -> None:
        (folder / "letters.py").write_text(LETTERS)
        self.program = [str(Path(sys.executable).with_name("emq"))]
        self._folder = folder
        self._queue = queue
        self._environment = {**os.environ, "REDIS_URL": url}

    def start(self, handler: str, *more: str) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [*self.program, "work", handler, self._queue, *more],
            cwd=self._folder,
            env=self._environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        )

    def __call__(self, handler: str, *more: str) -> tuple[int, list[str], str]:
        """Until it ends: its exit code, its lines and its log."""
        process = self.start(handler, *more)
        out, err = process.communicate(timeout=100)
        return process.returncode, out.splitlines(), err


async def begun(process: subprocess.Popen[str]) -> None:
    assert process.stdout is not None
    assert await asyncio.to_thread(process.stdout.readline) == "begun\n"


@pytest.fixture
def work(starts_processes: None, tmp_path: Path, valkey_url: str, queue: str) -> Work:
    return Work(tmp_path, valkey_url, queue)


async def test_it_works_until_nothing_is_left_and_leaves_what_is_due_later(
    work: Work, jobs: emq.Jobs, queue: str
) -> None:
    # given
    await jobs.enqueue_many([(id, f"letter {n}") for n, (id, _) in enumerate(pairs(3))])
    await jobs.enqueue_in(*pairs(1)[0], delay_ms=600_000)

    # when
    code, lines, log = await asyncio.to_thread(work, "letters:send", "--until-empty", "--concurrency", "1")

    # then
    assert (code, lines) == (0, ["sent letter 0", "sent letter 1", "sent letter 2"])
    assert f"working on {queue}" in log
    assert "jobs done: 3" in log
    assert (await jobs.counts()).scheduled == 1


async def test_a_process_that_a_handler_forks_ends_with_its_first_signal(work: Work, jobs: emq.Jobs) -> None:
    await jobs.enqueue_many(pairs(1))
    code, lines, _ = await asyncio.to_thread(work, "letters:compute", "--until-empty")

    assert (code, lines) == (0, [f"ended by {signal.SIGTERM.value}"])


async def test_a_handler_may_take_lists(work: Work, jobs: emq.Jobs) -> None:
    await jobs.enqueue_many(pairs(3))
    code, lines, _ = await asyncio.to_thread(work, "letters:count", "--until-empty", "--batch", "2")

    assert (code, lines) == (0, ["counted 2", "counted 1"])


async def test_a_job_that_fails_too_often_is_dead(
    work: Work, conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    await jobs.enqueue_many(pairs(1))
    code, _, log = await asyncio.to_thread(work, "letters:fail", "--until-empty", "--attempts", "1")

    assert code == 0
    assert "dead: 1" in log
    (letter,) = await conn.queue(queue).dead_letters.browse()
    assert "no address" in letter.reason


async def test_a_signal_lets_the_job_in_hand_end(work: Work, jobs: emq.Jobs) -> None:
    # given
    await jobs.enqueue_many(pairs(1))
    process = work.start("letters:take_a_moment")
    await begun(process)

    # when
    process.send_signal(signal.SIGTERM)
    out, log = await asyncio.to_thread(process.communicate, timeout=100)

    # then
    assert (process.returncode, out) == (0, "ended\n")
    assert "jobs done: 1" in log


@pytest.mark.parametrize("handler", ["letters:hang", "letters:block"])
async def test_a_second_signal_ends_it_at_once(work: Work, jobs: emq.Jobs, handler: str) -> None:
    # given
    await jobs.enqueue_many(pairs(1))
    process = work.start(handler)
    await begun(process)

    # when
    process.send_signal(signal.SIGINT)
    while process.poll() is None:
        process.send_signal(signal.SIGTERM)
        await asyncio.sleep(0.01)
    process.communicate()

    # then
    assert process.returncode == -signal.SIGTERM
    assert (await jobs.counts()).active == 1


async def test_a_handler_that_blocks_the_loop_is_left_in_time(work: Work, jobs: emq.Jobs) -> None:
    # given
    await jobs.enqueue_many(pairs(1))
    work.program = [
        sys.executable,
        "-c",
        "from emq.cli import main, work; work.LEAVE_WITHIN_S = 0.1; main.main()",
    ]
    process = work.start("letters:block")
    await begun(process)

    # when
    process.send_signal(signal.SIGTERM)
    _, log = await asyncio.to_thread(process.communicate, timeout=100)

    # then
    assert process.returncode == 0
    assert "leaving without it" in log


async def test_it_waits_for_a_server_that_is_not_there_yet(
    work: Work, valkey_url: str, jobs: emq.Jobs
) -> None:
    # given
    await jobs.enqueue_many([(id, "a letter") for id, _ in pairs(1)])
    async with FaultProxy(valkey_url) as proxy:
        await proxy.stop()
        process = work.start("letters:send", "--until-empty", "--url", proxy.url)
        assert process.stderr is not None
        assert "retrying" in await asyncio.to_thread(process.stderr.readline)

        # when
        await proxy.start()

        # then
        out, _ = await asyncio.to_thread(process.communicate, timeout=100)
    assert (process.returncode, out) == (0, "sent a letter\n")


async def test_a_signal_ends_it_while_it_waits_for_its_server(work: Work) -> None:
    process = work.start("letters:send", "--url", "redis://127.0.0.1:1")
    assert process.stderr is not None
    assert "retrying" in await asyncio.to_thread(process.stderr.readline)
    process.send_signal(signal.SIGTERM)
    _, log = await asyncio.to_thread(process.communicate, timeout=100)
    assert (process.returncode, log) == (0, "")


async def test_it_answers_prometheus(work: Work, queue: str) -> None:
    process = work.start("letters:send", "--metrics", "0")
    assert process.stderr is not None
    while "on port" not in (line := await asyncio.to_thread(process.stderr.readline)):
        assert line
    port = int(line.split()[-1])

    text = await asyncio.to_thread(lambda: urlopen(f"http://127.0.0.1:{port}/metrics").read().decode())
    process.send_signal(signal.SIGTERM)
    await asyncio.to_thread(process.communicate, timeout=100)

    assert f'emq_jobs{{queue="{queue}",state="pending"}} 0.0' in text
    assert process.returncode == 0


async def test_a_handler_that_is_not_there_is_told_in_a_sentence(work: Work) -> None:
    code, lines, log = await asyncio.to_thread(work, "lettres:send")

    assert (code, lines) == (2, [])
    assert log.startswith("emq: ")
    assert len(log.splitlines()) == 1


def test_a_queue_that_cannot_be_is_said_before_its_server_is_waited_for() -> None:
    with pytest.raises(emq.errors.MalformedQueue):
        work_on("letters:send", "my queue", "redis://127.0.0.1:1")


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The current folder, with a module `letters` that nobody has imported."""
    (tmp_path / "letters.py").write_text(LETTERS)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", sys.path[:])
    monkeypatch.delitem(sys.modules, "letters", raising=False)
    return tmp_path


@pytest.mark.parametrize("handler", ["letters:greet", "letters:several"])
async def test_a_task_is_a_handler_as_several_are(
    here: Path, capsys: pytest.CaptureFixture[str], handler: str
) -> None:
    await _load(handler)(held_job('{"task":"greet","arguments":{"name":"Ada"}}'))
    assert capsys.readouterr().out == "hello Ada\n"


@pytest.mark.parametrize(
    ("handler", "sentence"),
    [
        ("letters", "'letters' is no MODULE:HANDLER"),
        ("lettres:send", "no module lettres is installed or in {folder}"),
        ("letters.more:send", "no module letters.more is installed"),
        ("letters:sned", "{folder}/letters.py has no sned"),
        ("letters:plain", "must be an async function"),
    ],
)
def test_what_is_wrong_with_a_handler_is_said(here: Path, handler: str, sentence: str) -> None:
    with pytest.raises(typer.BadParameter) as raised:
        _load(handler)
    assert sentence.format(folder=here) in raised.value.message


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("import a_module_that_is_not_there", "No module named 'a_module_that_is_not_there'"),
        ("1 +", "SyntaxError"),
    ],
)
def test_a_module_that_cannot_be_imported_shows_where_in_its_own_lines(
    here: Path, capsys: pytest.CaptureFixture[str], text: str, reason: str
) -> None:
    (here / "broken.py").write_text(text)
    with pytest.raises(typer.BadParameter, match=f"broken cannot be imported: .*{reason}"):
        _load("broken:send")
    shown = capsys.readouterr().err
    assert f'{here}/broken.py", line 1' in shown
    assert "importlib" not in shown


@pytest.mark.parametrize(("typed", "waits"), [("5", "fixed(5000)"), ("0.5:60", "exponential(500, 60000)")])
def test_a_backoff_is_typed_in_seconds(typed: str, waits: str) -> None:
    assert repr(_backoff(typed)) == waits
    for wrong in ("soon", "60:1", "-1", ":", "inf"):
        with pytest.raises(typer.BadParameter, match="as 5 or 1:60"):
            _backoff(wrong)
