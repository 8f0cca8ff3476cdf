"""sendPhoto, editMessageCaption and editMessageMedia: uploading, resending and replacing photos."""

from __future__ import annotations

import json

import pytest
import telegram
from telegram import InputMediaDocument, InputMediaPhoto
from telegram.error import BadRequest

from codemojex.local.telegram import LocalTelegram, Person
from tests.local.telegram.conftest import Call
from tests.local.telegram.pictures import png

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
async def chat(ada: Person) -> int:
    await ada.send("/start")
    return ada.id


async def test_a_picture_reaches_the_person_with_its_caption(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, chat: int
) -> None:
    sent = await bot.send_photo(chat, png(40, 20), caption="<b>Won</b>", parse_mode="HTML", has_spoiler=True)

    (size,) = sent.photo
    assert (size.width, size.height, sent.caption, sent.has_media_spoiler) == (40, 20, "Won", True)
    message = await ada.wait_for("Won")
    assert tg.document(message).content == png(40, 20)
    assert "PNG" not in str(tg.requests[-1].params)


async def test_picture_can_be_resent_by_file_id(bot: telegram.Bot, chat: int) -> None:
    first = await bot.send_photo(chat, png())
    again = await bot.send_photo(chat, first.photo[-1].file_id, caption="again")
    assert again.photo == first.photo
    document = await bot.send_document(chat, png(), filename="a.png")
    assert document.document is not None
    with pytest.raises(BadRequest, match="Type of file mismatch"):
        await bot.send_photo(chat, document.document.file_id)


async def test_edit_caption_and_edit_media_change_a_message_in_place(
    ada: Person, bot: telegram.Bot, chat: int
) -> None:
    sent = await bot.send_photo(chat, png(), caption="one")
    text = await bot.send_message(chat, "words")

    await sent.edit_caption("two")
    assert (ada.messages[-2].text, "photo" in ada.messages[-2].raw) == ("two", True)
    other = await sent.edit_media(InputMediaPhoto(png(9, 9), caption="three"))
    assert isinstance(other, telegram.Message)
    assert (other.photo[0].width, other.caption) == (9, "three")
    with pytest.raises(BadRequest, match="not modified"):
        await sent.edit_media(InputMediaPhoto(other.photo[0].file_id, caption="three"))
    await text.edit_media(InputMediaDocument(b"{}", filename="a.json"))
    assert ("text" in ada.messages[-1].raw, "document" in ada.messages[-1].raw) == (False, True)
    with pytest.raises(BadRequest, match="There is no text in the message to edit"):
        await sent.edit_text("x")
    with pytest.raises(BadRequest, match="There is no caption in the message to edit"):
        await (await bot.send_message(chat, "words")).edit_caption("x")


@pytest.mark.parametrize(
    ("picture", "expected_error"),
    [
        (b"no picture", r"(?i)image_process_failed"),
        (png(1, 21), r"(?i)photo_invalid_dimensions"),
        (png(9_999, 600), r"(?i)photo_invalid_dimensions"),
        (b"\xff\xd8\xff and so on", r"(?i)does not model pictures other than PNG"),
        (b"", r"(?i)image_process_failed"),
    ],
)
async def test_send_photo_refuses_an_invalid_image(
    bot: telegram.Bot, chat: int, picture: bytes, expected_error: str
) -> None:
    with pytest.raises(BadRequest, match=expected_error):
        await bot.send_photo(chat, picture)


@pytest.mark.parametrize(
    ("media", "expected_error"),
    [
        ({"type": "video", "media": "x"}, 'does not model media of type "video"'),
        ({"type": "photo", "media": "attach://x"}, 'there is no file "x"'),
        ({"type": "photo", "media": "x", "colour": 1}, 'knows no field "colour"'),
        ({"type": "photo"}, "media must be a file or a String"),
    ],
)
async def test_edit_message_media_refuses_invalid_media(
    bot: telegram.Bot, call: Call, chat: int, media: dict[str, object], expected_error: str
) -> None:
    sent = await bot.send_photo(chat, png())
    status, body = await call(
        "editMessageMedia", chat_id=chat, message_id=sent.message_id, media=json.dumps(media)
    )
    assert (status, expected_error in body["description"]) == (400, True), body
