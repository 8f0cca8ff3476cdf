"""Pictures: drawn from what a notice holds, uploaded once, and left out where nothing can draw them."""

from __future__ import annotations

import io

import pytest

from codemojex.outbound import messages
from codemojex.outbound.pictures import ResultCard, draw
from tests.outbound.desk import Desk

CARD = {"rows": [[1, 2], [5, 0]], "places": 5, "limit": 10, "cracked": True, "note": "12/21"}


async def test_a_picture_is_uploaded_once_and_then_named_by_its_id(desk: Desk) -> None:
    # given
    pytest.importorskip("PIL")
    ada, bo = await desk.person(), await desk.person("Bo")
    told = {"text": "<b>Cracked</b> with 2 guesses", "card": CARD}
    refs = [await desk.write(each.id, "picture", told) for each in (ada, bo, ada)]

    # when
    async with desk.running():
        await desk.settled(*refs)

    # then
    sent = [request for request in desk.tg.requests if request.method == "sendPhoto"]
    uploads = [request for request in sent if "<file" in str(request.params["photo"])]
    assert len(sent) == 3
    assert len(uploads) < 3
    assert ada.messages[-1].text == "Cracked with 2 guesses"
    assert ada.messages[-1].file_id in {each.file_id for each in (*ada.messages[:-1], *bo.messages)}


async def test_without_pillow_the_words_are_sent_alone(desk: Desk, monkeypatch: pytest.MonkeyPatch) -> None:
    # given
    monkeypatch.setattr(messages, "can_draw", lambda: False)
    ada = await desk.person()
    ref = await desk.write(ada.id, "picture", {"text": "Cracked", "card": CARD})

    # when
    async with desk.running():
        await desk.settled(ref)

    # then
    assert desk.sent_to(ada.id) == ["Cracked"]


@pytest.mark.parametrize("rows", [1, 6, 12])
@pytest.mark.parametrize("places", [4, 6])
def test_a_card_of_any_game_fits_a_phone(rows: int, places: int) -> None:
    image = pytest.importorskip("PIL.Image")
    card = ResultCard(((1, 2),) * rows, places, 12, cracked=False)
    width, height = image.open(io.BytesIO(draw(card))).size
    assert width == 720
    assert 300 < height < 900


def test_what_is_right_is_seen_without_colours() -> None:
    """A full disc, a ring and a dot differ in how much they cover."""
    image = pytest.importorskip("PIL.Image")
    card = ResultCard(((1, 1),), 3, 8, cracked=False)
    grey = image.open(io.BytesIO(draw(card))).convert("L")
    boxes = [(x, 200, x + 70, 292) for x in (62, 325, 588)]
    light = [sum(value > 200 for value in grey.crop(box).tobytes()) for box in boxes]
    full, ring, dot = light
    assert full > 2 * ring > 4 * dot
