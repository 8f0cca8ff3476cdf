"""Threads that log do not wait for the one that is writing, and no line is lost."""

from __future__ import annotations

import io
import logging
import threading

from emq.cli.log_stream import SharedStreamHandler


class SlowStream(io.StringIO):
    def __init__(self) -> None:
        super().__init__()
        self.is_writing, self.may_finish = threading.Event(), threading.Event()

    def write(self, text: str) -> int:
        self.is_writing.set()
        assert self.may_finish.wait(60)
        return super().write(text)


def test_lines_are_left_to_the_writing_thread_but_a_warning_waits() -> None:
    log, handler, stream = logging.Logger("test"), SharedStreamHandler(), SlowStream()
    handler.setStream(stream)
    log.addHandler(handler)
    writer, warner = (
        threading.Thread(target=call, args=[call.__name__]) for call in (log.debug, log.warning)
    )
    writer.start()
    assert stream.is_writing.wait(60)

    log.info("info")
    warner.start()
    warner.join(0.05)

    assert warner.is_alive()
    stream.may_finish.set()
    writer.join(), warner.join()
    assert stream.getvalue().split() == ["debug", "info", "warning"]
