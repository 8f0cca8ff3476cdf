"""Launches from a group whose members Telegram does not report, as happens when the bot is not an admin."""

from __future__ import annotations

import json
import re

import pytest

from codemojex.miniapp import groups, member_lookup
from codemojex.store import schema
from tests.support.statements import rows

pytestmark = [pytest.mark.slow, pytest.mark.game(secret="🍌🍓🍎🍇", miniapp=True)]

ADMITTED = "admitted"
OUTSIDER = (403, "not_a_member")
UNRECOGNIZED = (403, "member_unrecognized")


@pytest.fixture
async def club(game):
    club = await game.group("Club", "Ada", "Bo", "Cy", admins=["Di"])
    club.group.hide_members()
    await club.ada.says("/new")
    return club


def launch(game, person, link, where=None):
    """Return the request options of a launch from ``where``, or from a link that was forwarded to a private chat."""
    init_data = game.telegram.mini_apps.from_link(person.person, link, where and where.group).init_data
    return {"headers": {"Authorization": f"tma {init_data}"}}


async def outcome(api, launch):
    reply = await api.request(None, "GET", "api/session", **launch)
    return ADMITTED if reply.status == 200 else reply.error


async def tap(game, person, group):
    board = next(message for message in reversed(group.messages) if message.callback_data("🍎"))
    await person.person.press(board, "🍎")
    await game.rest()


async def test_a_seen_member_is_admitted_and_a_stranger_refused_whatever_the_error(
    game, api, club, monkeypatch
):
    member = launch(game, club.ada, club.app_link)
    nuts = await game.group("Nuts", "Eve")
    await nuts.eve.says("/new")
    await tap(game, nuts.eve, nuts)
    stranger = launch(game, nuts.eve, club.app_link, nuts)

    async def outcomes():
        game.clock.forward(groups.MEMBER_TTL)
        return await outcome(api, member), await outcome(api, stranger)

    for error in ("PARTICIPANT_ID_INVALID", "user not found", "USER_ID_INVALID", "CHAT_ADMIN_REQUIRED"):
        club.group.hide_members(error)
        assert await outcomes() == (ADMITTED, UNRECOGNIZED), error
    for status in (429, 502):
        game.telegram.fail_next("getChatMember", status=status, times=2)
        assert await outcomes() == (ADMITTED, (503, "membership_unknown")), status
    monkeypatch.setattr(member_lookup, "_TIMEOUT_S", 0.02)
    game.telegram.hang("getChatMember", times=2)
    assert await outcomes() == (ADMITTED, (503, "membership_unknown"))

    app = await club.ada.open_app()
    await app.guess(app.secret)
    assert app.board.ending.winner == "Ada"


async def test_both_pieces_of_advice_work_at_once_and_register_no_player(game, api, club):
    bo, cy = (launch(game, person, club.app_link) for person in (club.bo, club.cy))
    refusal = await api.request(None, "GET", "api/session", **bo)
    assert refusal.error == await outcome(api, cy) == UNRECOGNIZED

    await club.bo.says(re.search(r"/\w+@\w+", refusal.json["error"]["message"])[0])
    assert await outcome(api, bo) == ADMITTED
    await club.joins("Flo")
    assert [row.first_name for row in await rows(game.app.store, schema.players)] == ["Ada"]

    await tap(game, club.cy, club)
    assert await outcome(api, cy) == ADMITTED


async def test_a_launch_from_inside_the_group_admits_a_member_who_was_never_seen(game, api, club):
    link = club.app_link
    await tap(game, club.ada, club)
    bo, cy = (launch(game, person, link, club) for person in (club.bo, club.cy))

    assert await outcome(api, launch(game, club.bo, link)) == UNRECOGNIZED
    assert await outcome(api, bo) == ADMITTED

    supergroup = await club.upgrades()
    await tap(game, supergroup.bo, supergroup)
    assert await outcome(api, cy) == await outcome(api, launch(game, club.ada, link)) == ADMITTED


async def test_a_person_who_left_or_was_removed_stays_out_until_they_rejoin(game, api, club):
    link, group = club.app_link, club.group
    await tap(game, club.bo, club)
    launches = [launch(game, each, link, club) for each in (club.ada, club.bo, club.cy)]
    assert [await outcome(api, each) for each in launches] == [ADMITTED] * 3

    group.leave(club.ada.person)
    group.leave(club.bo.person, by=group.owner)
    group.leave(club.cy.person)
    await game.rest()
    await club.cy.alone.says("/privacy forget yes")
    game.clock.forward(groups.RECOGNITION_TTL)
    assert [await outcome(api, each) for each in launches] == [OUTSIDER] * 3

    group.join(club.ada.person)
    group.join(club.bo.person, silent=True)
    await game.rest()
    assert [await outcome(api, each) for each in launches] == [ADMITTED, OUTSIDER, OUTSIDER]
    await tap(game, club.bo, club)
    assert [await outcome(api, each) for each in launches] == [ADMITTED, ADMITTED, OUTSIDER]


async def test_the_last_answer_from_telegram_outlasts_its_errors(game, api, club):
    ada, bo = (launch(game, person, club.app_link) for person in (club.ada, club.bo))
    club.group.leave(club.ada.person, silent=True)

    for error in (None, "user not found"):
        club.group.hide_members(error)
        game.clock.forward(groups.MEMBER_TTL)
        assert (await outcome(api, ada), await outcome(api, bo)) == (OUTSIDER, ADMITTED), error


async def test_only_an_admin_starts_a_restricted_game(game, api, club):
    ada, di = (launch(game, person, club.app_link) for person in (club.ada, club.di))
    await club.di.says("/settings start admins")
    await club.ada.says("🍌🍓🍎🍇")

    refusal = await api.request(None, "POST", "api/games", {"group": True}, **ada)
    assert refusal.error == (403, "opened_by_admins")
    assert (await api.ok(None, "POST", "api/games", {"group": True}, **di))["game"]["playing"]


async def test_sightings_are_exported_forgotten_and_expire(game, api, club):
    store, ada = game.app.store, club.ada.alone
    bo = launch(game, club.bo, club.app_link)
    await club.bo.says("/board")
    await ada.says("/privacy export")
    exported = json.loads(game.telegram.document(ada.chat.messages[-1]).content)["sightings"]
    assert [(row["chat_id"], row["presence"]) for row in exported] == [(club.id, "present")]

    before = len(await rows(store, schema.sightings))
    await ada.says("/privacy forget yes")
    assert len(await rows(store, schema.sightings)) == before - 1

    link = club.app_link
    assert await outcome(api, bo) == ADMITTED
    await game.pass_time(days=31)
    assert await rows(store, schema.sightings) == []
    assert await outcome(api, launch(game, club.bo, link)) == UNRECOGNIZED
