"""An operator's broadcast reaches each subscribed player once, in their language."""

from __future__ import annotations

from codemojex.texts import texts_in
from codemojex.upkeep.queries import broadcasts


async def test_a_broadcast_reaches_each_subscribed_player_once(game):
    ada, bo, cy = [
        await game.person(name, language=code) for name, code in (("Ada", "en"), ("Bo", "ru"), ("Cy", "en"))
    ]
    for each in (ada, bo, cy):
        await each.starts()
    await cy.says("/settings news off")
    messages = {code: texts_in(code).news(f"<{code}>") for code in ("en", "ru")}

    reached = await game.app.store.read(broadcasts.count_recipients)
    assert await game.app.store.transact(lambda tx: broadcasts.begin(tx, messages, game.clock()))
    assert not await game.app.store.transact(lambda tx: broadcasts.begin(tx, messages, game.clock()))
    for _ in range(2):
        await game.sweep()

    assert reached == {"en": 1, "ru": 1}
    assert [sum("📣" in text for text in each.chat.texts) for each in (ada, bo, cy)] == [1, 1, 0]
    assert "<ru>" in bo.last
    last = await game.app.store.read(broadcasts.latest)
    assert (last.queued, last.sent, last.left, last.ended_at is None) == (2, 2, 0, False)


async def test_a_broadcast_skips_players_known_only_from_groups_and_counts_failures(game):
    ada, bo, cy = [await game.person(name) for name in ("Ada", "Bo", "Cy")]
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group["Cy"].says("/new")
    for each in (ada, bo):
        await each.says("/start")
    game.telegram.fail_next("sendMessage", bo.id, 403)
    store, messages = game.app.store, dict.fromkeys(("en", "ru"), "News")

    await store.transact(lambda tx: broadcasts.begin(tx, messages, game.clock()))
    await game.sweep()

    last = await store.read(broadcasts.latest)
    assert (last.queued, last.sent, last.failed, last.pending) == (2, 1, 1, 0)
    assert not [request for request in game.telegram.requests if request.chat_id == cy.id]


async def test_a_broadcast_that_lacks_a_players_language_is_sent_in_english(game):
    ivan = await game.person("Ivan", language="ru")
    await ivan.starts()

    await game.app.store.transact(lambda tx: broadcasts.begin(tx, {"en": "News"}, game.clock()))
    await game.sweep()

    assert ivan.last == "News"
