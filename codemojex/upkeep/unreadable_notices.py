"""Recover notices that an older release's notifier could not render; see `codemojex.play.outbox.unreadable`.

While an older notifier is running, the notice is rendered here and stored as text, which every release can send. A card
or a file cannot be stored as text, so it waits until the last older notifier has stopped.
"""

from __future__ import annotations

from datetime import datetime

from sqlalchemy import Connection

import emq
from codemojex.play.friends.news import with_news
from codemojex.play.outbox import addressees, outbox, payloads, unreadable
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.store import heartbeats
from codemojex.store.heartbeats import Role, release_number

_RELEASE = release_number(emq.__version__)
_BATCH_SIZE = 200


def any_to_restore(tx: Connection) -> bool:
    """Return whether there may be notices to restore, without locking anything."""
    return unreadable.any_skipped_before(tx, _RELEASE)


def restore(tx: Connection, now: datetime) -> tuple[list[NoticeRef], bool]:
    """Restore a batch of notices. Return those that can now be sent, and whether there may be more."""
    # Imported here because a worker otherwise never needs to load the translation catalogs.
    from codemojex.outbound.messages import render
    from codemojex.texts import texts_in

    senders = [heartbeat for heartbeat in heartbeats.read_live(tx) if heartbeat.role == Role.NOTIFIER]
    # Also use text if no notifier is running, because the next one to start may be an older release.
    needs_text_form = not senders or any(
        release_number(heartbeat.version) < _RELEASE for heartbeat in senders
    )
    batch = unreadable.lock_skipped_before(tx, _RELEASE, _BATCH_SIZE, with_text_form=needs_text_form)
    languages = addressees.languages_by_chat(tx, {notice.chat_id for notice in batch})
    restored_notices = []
    for notice in batch:
        if notice.card_id is not None:
            unreadable.restore(tx, notice)  # only a notifier can tell whether a card can be rendered
        elif (complete_notice := with_news(tx, notice, now)) is None:
            outbox.withdraw(tx, notice.id)
            continue
        elif (message := render(complete_notice, texts_in(languages[notice.chat_id]), now)) is None:
            unreadable.skip(tx, [notice.id], _RELEASE)
            continue
        else:
            text: payloads.Text = {"text": message.text, "markup": message.markup, "edits": message.edits}
            unreadable.restore(tx, notice, text if needs_text_form else None)
        restored_notices.append(NoticeRef(notice.id, notice.chat_id, Priority(notice.priority)))
    return restored_notices, len(batch) == _BATCH_SIZE
