"""The `broadcast` command."""

from __future__ import annotations

import os
import re
import shlex
import sys
from collections.abc import Mapping, Sequence
from typing import Annotated

import typer
import webencodings

from codemojex.cli import echo
from codemojex.cli.arguments import Yes, require_utf8
from codemojex.cli.common import Json
from codemojex.cli.output import format_minute, show_result
from codemojex.cli.transaction import read, transact
from codemojex.config.env_file import WRONG_ENCODING
from codemojex.config.errors import CommandError
from codemojex.config.locales import LANGUAGES

MAX_LENGTH = 4_000

_STDIN = "-"
_MAX_INPUT_BYTES = 16 * MAX_LENGTH
_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0e-\x1f\x7f]")

# Words that an operator might type as if they were subcommands (as in `broadcast stop`) and so broadcast by accident.
# Each key is the command that the operator probably meant.
_SUBCOMMAND_LIKE_WORDS = {
    "broadcast --stop": "stop cancel abort end halt kill quit pause off clear delete remove drop undo стоп отмена",
    "broadcast": "status state progress list ls show info stats last history log check json статус",
    "broadcast --dry-run TEXT": "dry-run dryrun dry preview test count",
    "broadcast --help": "help h ? send start run new create resume continue retry on yes y text",
}


def broadcast(
    text: Annotated[
        str | None,
        typer.Argument(
            callback=require_utf8,
            help="The message, or - for standard input. Omit to show the last broadcast's progress.",
        ),
    ] = None,
    translation: Annotated[
        list[str] | None,
        typer.Option(metavar="CODE=TEXT", help="The message in one language. Repeat for other languages."),
    ] = None,
    ru: Annotated[str, typer.Option(callback=require_utf8, help="The same as --translation ru=RU.")] = "",
    dry_run: Annotated[
        bool, typer.Option("--dry-run", help="Show what would be sent or cancelled, and change nothing.")
    ] = False,
    stop: Annotated[bool, typer.Option("--stop", help="Cancel the running broadcast.")] = False,
    yes: Yes = False,
    as_json: Json = False,
) -> None:
    """Send a message to every reachable player who has not turned news off.

    In a terminal, the command shows a preview and asks for confirmation. A message that looks like a subcommand, such
    as "stop", requires --yes. So does a message from standard input, if there is no terminal to confirm it on.
    """
    if stop and dry_run:
        _preview_stop(as_json)
    elif stop:
        _stop(as_json)
    elif text is None and not dry_run and not ru and not translation:
        _show_progress(as_json)
    elif text is None or not text.strip():
        raise CommandError("The message must not be empty. Usage: codemojex broadcast TEXT")
    else:
        if not yes and not dry_run:
            _reject_likely_mistake(text)
        translations = _parse_translations([*(translation or ()), *([f"ru={ru}"] if ru.strip() else ())])
        uses_stdin = [text, *translations.values()].count(_STDIN)
        if uses_stdin > 1:
            raise CommandError("Standard input (-) can supply only one text; give the others as arguments.")
        translations = {code: _resolve(each) for code, each in translations.items()}
        messages = _render(_resolve(text), translations)
        _send(messages, dry_run=dry_run, yes=yes, as_json=as_json, uses_stdin=bool(uses_stdin))


def _resolve(text: str) -> str:
    """Return the text that an argument stands for."""
    if text != _STDIN:
        return text
    if sys.stdin.isatty():
        echo("Type the message, then press Ctrl-D on an empty line.", err=True)
    data = sys.stdin.buffer.read(_MAX_INPUT_BYTES + 1)
    if len(data) > _MAX_INPUT_BYTES:
        raise CommandError(f"The message must be at most {MAX_LENGTH:,} characters with its footer.")
    text = webencodings.decode(data, "utf-8", "replace")[0]
    if "\0" in text:
        raise CommandError(f"Standard input {WRONG_ENCODING}.")
    if "\N{REPLACEMENT CHARACTER}" in text:
        raise CommandError("Standard input has characters in an unknown encoding; save the file as UTF-8.")
    if _CONTROL_CHARACTER.search(text):
        raise CommandError(
            "Standard input must not have control characters, such as a terminal's colour codes; "
            "remove them, and save the file as UTF-8."
        )
    message = re.sub(r"\r+\n|\r", "\n", text).strip()
    if not message:
        raise CommandError("Standard input is empty, so nothing was sent.")
    return message


def _preview_stop(as_json: bool) -> None:
    from codemojex.upkeep.queries import broadcasts
    from emq.monitoring.display import format_count

    count = read(lambda tx, _: broadcasts.count_unqueued(tx) if broadcasts.is_running(tx) else None)
    message = "No broadcast is running."
    if count is not None:
        players = format_count(count, "player")
        message = f"Nothing was changed. If the broadcast were cancelled now, {players} would not get it."
    show_result(as_json, message, stopped=False, skipped=count or 0)


def _stop(as_json: bool) -> None:
    from codemojex.upkeep.queries import broadcasts
    from emq.monitoring.display import format_count

    was_stopped = transact(broadcasts.stop)
    skipped_count = read(lambda tx, _: broadcasts.count_unqueued(tx)) if was_stopped else 0
    message = (
        f"Broadcast cancelled: {format_count(skipped_count, 'player')} will not get it. "
        "Messages that are already queued will still be sent."
    )
    show_result(
        as_json,
        message if was_stopped else "No broadcast is running.",
        stopped=was_stopped,
        skipped=skipped_count,
    )


def _show_progress(as_json: bool) -> None:
    from codemojex.upkeep.queries import broadcasts

    last_broadcast = read(lambda tx, _: broadcasts.latest(tx))
    if last_broadcast is None:
        raise CommandError("There has been no broadcast; start one with `codemojex broadcast TEXT`.")
    state = (
        f"{last_broadcast.left:,} remaining"
        if last_broadcast.ended_at is None
        else f"ended {format_minute(last_broadcast.ended_at)}"
    )
    counts = (
        f"{last_broadcast.queued:,} queued ({last_broadcast.sent:,} sent, "
        f"{last_broadcast.failed:,} failed, {last_broadcast.pending:,} pending)"
    )
    message = f"Broadcast started {format_minute(last_broadcast.asked_at)}: {counts}, {state}."
    show_result(
        as_json,
        message,
        started_at=last_broadcast.asked_at,
        queued=last_broadcast.queued,
        sent=last_broadcast.sent,
        failed=last_broadcast.failed,
        pending=last_broadcast.pending,
        remaining=last_broadcast.left,
        ended_at=last_broadcast.ended_at,
    )


def _reject_likely_mistake(text: str) -> None:
    if text != _STDIN and os.path.isfile(text):
        raise CommandError(
            f"{text!r} is a file, so nothing was sent: run `codemojex broadcast - < {shlex.quote(text)}`, "
            "or add --yes to send its name to every player."
        )
    word = text.strip().lstrip("/-\N{EN DASH}\N{EM DASH}").casefold()
    for command, words in _SUBCOMMAND_LIKE_WORDS.items():
        if word in words.split():
            raise CommandError(
                f"{text!r} looks like a subcommand, so nothing was sent: run `codemojex {command}`, "
                "or add --yes to send this text to every player."
            )


def _parse_translations(arguments: Sequence[str]) -> dict[str, str]:
    """Return the texts of ``CODE=TEXT`` arguments by language."""
    translations: dict[str, str] = {}
    for argument in arguments:
        require_utf8(argument)
        code, _, text = argument.partition("=")
        if code not in LANGUAGES or not text.strip():
            raise CommandError(
                f"--translation must be CODE=TEXT, where CODE is one of {', '.join(LANGUAGES)}; got {argument!r}."
            )
        if code in translations:
            raise CommandError(f"Each language must have at most one translation, got two for {code}.")
        translations[code] = text
    return translations


def _render(text: str, translations: Mapping[str, str]) -> dict[str, str]:
    """Return the message in each language, as Telegram HTML. A language without a translation gets ``text``."""
    from codemojex.texts import texts_in

    messages = {code: str(texts_in(code).news(translations.get(code, text))) for code in LANGUAGES}
    if (length := max(map(len, messages.values()))) > MAX_LENGTH:
        raise CommandError(
            f"The message must be at most {MAX_LENGTH:,} characters with its footer, got {length:,}."
        )
    return messages


def _send(messages: Mapping[str, str], *, dry_run: bool, yes: bool, as_json: bool, uses_stdin: bool) -> None:
    from codemojex.texts.markup import to_plain_text
    from codemojex.upkeep.queries import broadcasts
    from emq.monitoring.display import format_count

    counts = read(lambda tx, _: broadcasts.count_recipients(tx))
    texts = {code: to_plain_text(message) for code, message in messages.items()}
    recipients = {code: counts.get(code, 0) for code in texts}
    audience = format_count(sum(recipients.values()), "player")
    preview = "".join(
        f"To {format_count(recipients[code], 'player')} ({code}):\n{text}\n\n" for code, text in texts.items()
    )
    if dry_run:
        message = f"{preview}Nothing was sent."
    else:
        if not yes and (uses_stdin or (sys.stdin.isatty() and sys.stdout.isatty())):
            _confirm(preview, audience)
        if not transact(lambda tx, now: broadcasts.begin(tx, messages, now)):
            raise CommandError("Another broadcast is running; cancel it with `codemojex broadcast --stop`.")
        message = (
            f"Started a broadcast to {audience}. `codemojex broadcast` shows its progress; --stop cancels it."
        )
    show_result(as_json, message, started=not dry_run, recipients=recipients, texts=texts)


def _confirm(preview: str, audience: str) -> None:
    """Ask on the terminal that shows the output, because standard input may be the message itself."""
    if not sys.stdout.isatty():
        raise CommandError("Nothing was sent: there is no terminal to confirm on. Use --dry-run, then --yes.")
    echo(preview.removesuffix("\n"))
    echo(f"Send to {audience}? [y/N]")
    # A terminal is normally open for both reading and writing, and this works even if it belongs to another user.
    try:
        answer = os.read((sys.stdin if sys.stdin.isatty() else sys.stdout).fileno(), 1_024)
    except OSError:
        answer = b""
    if answer.strip().lower() not in (b"y", b"yes"):
        raise CommandError("Nothing was sent.")
