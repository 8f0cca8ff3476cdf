"""The Players pages: the search, the paused players, and one player."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial

from codemojex.config.settings import Settings
from codemojex.monitoring.console.parts import (
    FETCH_LIMIT,
    capped_table,
    game_link,
    guess_link,
    player_link,
    unix_ms,
)
from codemojex.monitoring.queries.player_lookup import FoundPlayer, find_players, get_player, parse_id
from codemojex.monitoring.queries.reports import GuessProgress, player_guesses
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store
from emq import EmqError, NotSent
from emq.console.history import History
from emq.console.markup import Content, Html, ago, button, definition_list, join, row_form, table, tag
from emq.console.once import once
from emq.console.routing import Answer, Failed, Page, Request, redirect
from emq.errors import reason_of
from emq.monitoring.display import format_age

Facts = list[tuple[str, Content]]


class PlayerPages:
    """Finds players, and pauses and resumes the scoring of their guesses."""

    def __init__(self, history: History, store: Store, settings: Settings) -> None:
        self._history, self._store, self._settings = history, store, settings
        self._search_lock = asyncio.Lock()  # however many tabs search, they use one connection at a time

    async def answer(self, request: Request) -> Answer:
        """Answer a request for a player (``id``), a search (``name``) or the paused players."""
        if request.form is not None:
            return await self._act(request.one("do"), request.one("player"))
        if "id" in request.query:
            return await self._player(request.query["id"])
        if name := request.query.get("name", "").strip():
            if player := await self._get(name):  # a number that is nobody's ID may be a name
                return redirect(f"/players?id={player.id}")
            matches = await once("matches", request, partial(self._search, name))
            return Page("Players", join(_header("Players", name), matches), live=False)
        try:
            lanes = await self._lanes()
            rows = [
                (player_link(id), await lanes.waiting(id), _resume_form(id)) for id in await lanes.paused()
            ]
            paused = table(("Player", "Waiting guesses", ""), rows, "No players are paused.")
        except EmqError as error:  # the search needs only the database
            paused = _outage_note(error)
        return Page("Players", join(_header("Players"), tag("section", tag("h2", "Paused"), paused)))

    async def _search(self, name: str) -> Html:
        async with self._search_lock:
            matches = await find_players(partial(self._store.read, long=True), name, FETCH_LIMIT)
        rows = [
            (_name(each), _username(each), player_link(each.id), ago(unix_ms(each.seen_at)))
            for each in matches
        ]
        columns = ("Name", "Username", "Player", "Last seen")
        return capped_table(columns, rows, "No players match.")

    async def _player(self, id_text: str) -> Page:
        player = await self._get(id_text)
        if player is None:
            message = tag("p", f"There is no player with the ID {id_text}.", class_="empty")
            return Page("Not found", join(_header("Players", id_text), message), 404)
        guesses = await self._store.read(lambda tx: player_guesses(tx, player.id, FETCH_LIMIT))
        try:
            lanes = await self._lanes()
            facts, control = _scoring(
                player.id, player.id in await lanes.paused(), await lanes.waiting(player.id)
            )
        except EmqError as error:
            facts, control = [], _outage_note(error)
        return Page(f"Player {player.id}", _player_page(player, facts, control, guesses))

    async def _act(self, action: str, id_text: str) -> str:
        # A paused ID may belong to nobody, because its player can delete their data. It can still be resumed.
        if action == "resume":
            id = int(id_text)
            is_resumed = await (await self._lanes()).resume(id)
            return f"Resumed player {id}." if is_resumed else Failed(f"Player {id} is not paused.")
        if action != "pause":
            return Failed("Unknown action.")
        player = await self._get(id_text)
        if player is None:
            return Failed(f"There is no player with the ID {id_text}, so nobody was paused.")
        if not await (await self._lanes()).pause(player.id):
            return Failed(f"Player {player.id} is already paused.")
        return f"Paused player {player.id}."

    async def _get(self, id_text: str) -> FoundPlayer | None:
        id = parse_id(id_text)
        return await self._store.read(partial(get_player, id=id)) if id else None

    async def _lanes(self) -> GuessLanes:
        if self._history.conn is None:
            raise NotSent(self._history.error)
        return await GuessLanes.of(self._history.conn, self._settings)


def _header(title: Content, query: str = "") -> Html:
    hint = "Name, @username or ID"
    box = tag("input", name="name", value=query, placeholder=hint, aria_label=hint, required=True, size=22)
    form = tag("form", box, tag("button", "Find"), action="/players", class_="find")
    return tag("header", tag("h1", title), form, class_="title")


def _outage_note(error: EmqError) -> Html:
    return tag(
        "p", f"Pauses cannot be shown, because the queue cannot be read: {reason_of(error)}", class_="note"
    )


def _scoring(id: int, is_paused: bool, waiting: int) -> tuple[Facts, Html]:
    """Return what the queue knows about a player, and the form that pauses or resumes them."""
    facts: Facts = [
        ("Scoring", tag("em", "paused") if is_paused else "active"),
        ("Waiting guesses", f"{waiting:,}"),
    ]
    question = "Pause this player? Their guesses are accepted, but not scored until you resume."
    return facts, _resume_form(id) if is_paused else row_form(
        button("Pause", "pause", confirm=question), player=id
    )


def _player_page(
    player: FoundPlayer, scoring: Facts, control: Html, guesses: Sequence[GuessProgress]
) -> Html:
    facts: Facts = [
        ("ID", str(player.id)),
        ("Username", _username(player)),
        ("Last seen", ago(unix_ms(player.seen_at))),
        ("Banned", ago(unix_ms(player.banned_at))),
        *scoring,
    ]
    rows = [
        (
            guess_link(guess.id),
            game_link(guess.game_id),
            ago(unix_ms(guess.admitted_at)),
            guess.status,
            format_age(guess.scored_ms),
            format_age(guess.answered_ms),
        )
        for guess in guesses
    ]
    columns = ("Guess", "Game", "Admitted", "Status", "Scored after", "Answered after")
    return join(
        _header(_name(player)),
        definition_list(facts),
        control,
        tag("section", tag("h2", "Recent guesses"), capped_table(columns, rows, "No stored guesses.")),
    )


def _resume_form(id: int) -> Html:
    return row_form(button("Resume", "resume", class_="good"), player=id)


def _name(player: FoundPlayer) -> Html:
    """Isolate a name, so that a right-to-left one does not reorder the text around it."""
    return tag("bdi", player.name)


def _username(player: FoundPlayer) -> str | None:
    return player.username and f"@{player.username}"
