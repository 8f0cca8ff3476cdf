"""Personal and group settings, and the /ping, /rules and /help commands."""

from __future__ import annotations

from codemojex.local.telegram import Event, EventKind
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS
from codemojex.texts.language import languages, native_name
from tests.support.wording import has_message, message_text, option_name

FAR = "🍍🍒🍓🍇🍌🍎"


async def test_the_language_setting_overrides_the_telegram_language(game):
    ada = await game.person("Ada", language="en")

    await ada.says("/settings language ru", "/new")
    russian = "\n".join(ada.chat.texts)
    await ada.says("/settings language auto", "/giveup yes")

    assert "Разгадай код" in russian
    assert message_text("ended-gave-up") in ada.last


async def test_the_mode_setting_is_the_default_for_new_games(game):
    ada = await game.person("Ada")

    await ada.says("/settings mode pegs", "/new")

    assert ada.chat.played.mode == "pegs"


async def test_the_settings_menu_shows_current_values_and_changes_them_in_place(game):
    ada = await game.person("Ada")
    await ada.says("/settings")
    messages = len(ada.chat.messages)

    await ada.presses(
        message_text("setting-is", name=message_text("setting-language"), word=message_text("language-auto"))
    )
    choices = ada.chat.buttons
    await ada.presses("Русский")
    await ada.presses("/settings mode")
    toast = await ada.presses("/settings mode pegs")

    # The menu is edited in place, and returns to its first page.
    assert choices == [
        *map(native_name, languages()),
        message_text("setting-chosen", word=message_text("language-auto")),
        message_text("menu-back"),
    ]
    assert toast == "✅ Режим: метки"
    assert ada.chat.buttons[:2] == ["Язык: Русский", "Режим: метки"]
    assert len(ada.chat.messages) == messages

    await ada.says("/new")
    assert ada.chat.played.mode == "pegs"
    assert ada.saw("Разгадай код")


async def test_only_admins_can_change_group_settings(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])

    await group.bo.says("/settings mode pegs")
    refused = group.last
    await group.ada.says("/settings mode blind", "/settings language ru", "/new")

    assert message_text("refused-admins-only") in refused
    assert group.played.mode == "blind"
    assert "Разгадай код" in await group.board()


async def test_group_menu_shows_four_settings_and_the_rest_behind_the_more_button(game):
    group = await game.group("Fruit", admins=["Ada"])

    def commands() -> list[str]:
        keyboard = group.messages[-1].keyboard
        return [
            button["callback_data"].removeprefix("/settings").strip() for row in keyboard for button in row
        ]

    await group.ada.says("/settings")
    first = commands()
    await group.ada.presses("/settings more")
    more = commands()
    await group.ada.presses("/settings quiet")
    await group.ada.presses("/settings quiet on")

    assert first == ["level", "clock", "daily", "language", "more"]
    assert {*first, *more} == {*GROUP_CHAT_SETTINGS, "more", ""}
    assert commands() == more
    assert (
        message_text("setting-is", name=message_text("setting-quiet"), word=message_text("setting-quiet-on"))
        in group.buttons
    )


async def test_group_settings_are_the_defaults_for_new_and_a_topic_can_override_them(game):
    forum = await game.group("Fruit", "Bo", admins=["Ada"], forum=True)
    topic = await forum.opens_topic("Hard ones")
    await forum.ada.says("/settings level easy", "/settings clock 45", "/settings theme food")
    await topic.ada.says("/settings level hard")

    await forum.bo.says("/new")
    await topic.bo.says("/new")

    here, there = forum.played, topic.played
    assert [(each.level, each.theme) for each in (here, there)] == [("easy", "food"), ("hard", "food")]
    assert (there.closes_at - there.opened_at).total_seconds() == 45 * 60

    # A member who is not an admin gets a read-only list.
    await topic.bo.says("/settings")

    for key, word in [
        ("setting-level", option_name("hard")),
        ("setting-clock", message_text("setting-clock-n", n=45)),
    ]:
        assert message_text("setting-is", name=message_text(key), word=word) + "\n" in topic.last


async def test_a_group_can_allow_only_admins_to_start_games(game):
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    await group.ada.says("/settings start admins")

    await group.bo.says("/new")
    refused, games = group.last, len(group.games)
    await group.ada.says("/new")

    assert message_text("refused-opened-by-admins") in refused
    assert (games, len(group.games)) == (0, 1)


async def test_an_admin_bot_pins_the_card_and_deletes_guesses_if_the_group_chose_that(game):
    # Pinning and deleting need admin rights.
    group = await game.group("Fruit", "Bo", admins=["Ada"])
    group.group.promote_bot()
    await group.ada.says("/settings clean on", "/settings quiet on", "/new normal")

    await group.until(
        lambda event: event.kind is EventKind.DELETED, "delete the service message about the pin"
    )
    during = [message.text for message in group.group.pinned]
    await group.bo.guesses(FAR)
    await group.until(
        lambda event: event.kind is EventKind.DELETED and _has_text(event, FAR), "delete a guess"
    )
    left = [message.text for message in group.group.messages]
    reactions = group.reactions()
    await group.bo.guesses(group.secret)
    await group.until(lambda event: event.kind is EventKind.UNPINNED, "unpin")

    assert len(during) == 1
    assert FAR not in left
    assert any(FAR in text for text in left)
    assert reactions == {}
    assert group.group.pinned == []


def _has_text(event: Event, text: str) -> bool:
    return event.message is not None and event.message.text == text


async def test_an_invalid_setting_value_gets_a_reply_and_changes_nothing(game):
    ada = await game.person("Ada")

    await ada.says("/settings mode chess")

    assert ada.last
    await ada.says("/new")
    assert ada.chat.played.mode == "classic"


async def test_ping_rules_help_and_unknown_commands_get_replies(game):
    ada = await game.person("Ada")
    await ada.says("/new animals")

    replies = []
    for command in ("/ping", "/rules", "/help", "/nonsense"):
        await ada.says(command)
        replies.append(ada.last)

    assert "🏓" in replies[0]
    assert "🐶 dog" in replies[1]  # the open game's symbols
    assert has_message(replies[2], "help-start")
    assert "/nonsense" in replies[3]


async def test_rules_without_a_game_offers_a_button_per_theme_that_lists_its_emoji_names(game):
    ada = await game.person("Ada")
    await ada.says("/rules")
    replies = [ada.last]

    for theme in ("Animals", "Food", "Nature", "Travel", "Things"):
        await ada.presses(theme)
        replies.append(ada.last)

    assert len(ada.chat.messages) == 1
    names = ("apple", "dog", "pizza", "cactus", "rocket", "guitar")
    assert all(name in each for name, each in zip(names, replies, strict=True))
