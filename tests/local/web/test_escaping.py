"""Hostile names and messages are displayed literally and never executed."""

from __future__ import annotations

from playwright.async_api import expect

from codemojex.local.telegram import Message

NAME = "<img src=x onerror=alert(1)>"
TITLE = "</h2><script>alert(2)</script>"
TEXT = (
    '<script>alert(3)</script><a href="javascript:alert(4)">x</a> {{7*7}} javascript:alert(5) \u202egnp.exe'
)


async def test_names_titles_and_texts_are_shown_literally(windows, roster):
    ada = next(iter(roster.people.values()))
    mallory = roster.add_person(NAME)
    group = roster.add_group(TITLE, mallory, [ada])
    sent = await mallory.say(group, TEXT)
    await mallory.say(group, "look", reply_to=sent)

    tab = await windows.window("Ada")
    await tab.opens(TITLE)

    message = tab.log.locator(f'[data-id="{sent.message_id}"]')
    await expect(message.locator(".text")).to_have_text(TEXT.replace("\u202e", ""))
    await expect(message.locator(".who bdi")).to_have_text(NAME)
    await expect(tab.page.locator("#chat-title")).to_have_text(TITLE)
    await expect(tab.page.get_by_role("radio", name=NAME)).to_be_visible()
    await expect(tab.page.locator("#app script, #app img[src=x], #app a[href^='javascript']")).to_have_count(
        0
    )


async def test_malformed_entities_and_javascript_links_render_as_plain_text(windows, roster, game):
    # Entities that no server would send: overlapping, out of range, negative, and a javascript: link.
    ada = next(iter(roster.people.values()))
    sent = await ada.send("press here, or there")
    chat = game.telegram.world.chats[ada.id]
    entities = [
        {"type": "text_link", "offset": 0, "length": 5, "url": "javascript:alert(1)"},
        {"type": "bold", "offset": 3, "length": 9},
        {"type": "italic", "offset": 6, "length": 500},
        {"type": "code", "offset": -4, "length": 6},
        {"type": "pre", "offset": 900, "length": 6},
        {"type": "constructor", "offset": 14, "length": 2},
    ]
    game.telegram.world.keep(chat, Message(sent.raw | {"entities": entities}))

    tab = await windows.window("Ada")
    message = tab.log.locator(f'[data-id="{sent.message_id}"]')

    await expect(message.locator(".text")).to_have_text("press here, or there")
    await expect(message.get_by_role("link")).to_have_count(0)


async def test_trusted_types_block_assignment_to_inner_html(windows):
    tab = await windows.window("Ada")

    refused = await tab.page.evaluate(
        "() => { try { document.body.innerHTML = '<b>x</b>'; return ''; } catch (error) { return error.name; } }"
    )

    assert refused == "TypeError"
    assert any("TrustedHTML" in error for error in windows.errors)
    windows.errors.clear()
