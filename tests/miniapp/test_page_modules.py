"""The page's modules on their own, in Chromium, without a game behind them."""

from __future__ import annotations

import random
from collections.abc import AsyncIterator, Awaitable, Callable
from enum import StrEnum
from typing import Any

import pytest
from playwright.async_api import Browser, Page, Route

from codemojex.game import modes
from codemojex.game.consistency import VisibleResult, check_draft
from codemojex.game.hints import should_offer_hint
from codemojex.game.keyboards import Level
from codemojex.game.modes import EXACT, MARKS, NOTHING, POINTS, Feedback, Field, Mode, ModeSpec, feedback
from codemojex.game.notes import Notes, merge_notes
from codemojex.game.scoring import score
from codemojex.miniapp.site import STATIC_DIR
from codemojex.texts import miniapp
from codemojex.texts.catalog import Catalog
from codemojex.texts.language import language
from codemojex.texts.markup import to_plain_text
from codemojex.texts.miniapp import export_strings
from codemojex.texts.tutorial import describe_check
from tests.support.room_codes import CODE, LETTER_CODE, PASTED, PASTED_LETTERS

pytestmark = pytest.mark.slow


ORIGIN = "http://localhost/"  # every request is answered by `serve`, so nothing connects to it

Run = Callable[..., Awaitable[Any]]

# Background, text and button: the light and dark themes of Telegram's clients.
THEMES = [
    ("#ffffff", "#000000", "#007aff"),
    ("#000000", "#ffffff", "#3e88f7"),
    ("#ffffff", "#222222", "#50a8eb"),
    ("#17212b", "#f5f5f5", "#5288c1"),
    ("#212121", "#ffffff", "#8774e1"),
]
# Each text colour, and the surfaces that the style sheets put it on.
SURFACES = {
    "text": ["background", "surface", "raised", "tint"],
    "muted": ["background", "surface", "raised", "tint"],
    "accent": ["background", "surface", "tint"],
    "danger": ["surface"],
    "success": ["surface"],
    "on-button": ["button"],
}


async def serve(route: Route) -> None:
    if path := route.request.url.removeprefix(ORIGIN):
        await route.fulfill(path=STATIC_DIR / path, content_type="text/javascript")
    else:
        await route.fulfill(body="<!doctype html>", content_type="text/html")


@pytest.fixture
async def page(browser: Browser) -> AsyncIterator[Page]:
    async with await browser.new_context() as context:
        await context.route("**/*", serve)
        page = await context.new_page()
        await page.goto(ORIGIN)
        yield page


@pytest.fixture
def run(page: Page) -> Run:
    """Return a function that calls JavaScript with a module's exports and one argument."""

    def run(module: str, function: str, argument: object = None) -> Awaitable[Any]:
        return page.evaluate(f"async (value) => ({function})(await import('/{module}'), value)", argument)

    return run


def contrast(*colors: str) -> float:
    def luminance(color: str) -> float:
        channels = [byte / 255 for byte in bytes.fromhex(color[1:])]
        red, green, blue = (c / 12.92 if c <= 0.04045 else ((c + 0.055) / 1.055) ** 2.4 for c in channels)
        return 0.2126 * red + 0.7152 * green + 0.0722 * blue

    darker, lighter = sorted(map(luminance, colors))
    return (lighter + 0.05) / (darker + 0.05)


async def test_every_text_colour_meets_wcag_aa_with_any_text_and_button_colour(run: Run) -> None:
    rng = random.Random(1)
    custom = [
        (background, f"#{rng.randbytes(3).hex()}", f"#{rng.randbytes(3).hex()}")
        for background, _, _ in THEMES * 40
    ]
    themes = [
        dict(zip(("bg_color", "text_color", "button_color"), each, strict=True)) for each in THEMES + custom
    ]
    palettes = await run("logic/palette.js", "(m, all) => all.map((t) => m.palette(t, false).colors)", themes)
    unreadable = [
        (theme, text, surface)
        for theme, colors in zip(themes, palettes, strict=True)
        for text, surfaces in SURFACES.items()
        for surface in surfaces
        if contrast(colors[text], colors[surface]) < 4.5
    ]
    assert unreadable == []


async def test_no_sequence_of_moves_repeats_an_emoji_or_moves_a_locked_one(run: Run) -> None:
    rng, keys = random.Random(2), list("abcdef")
    makers: dict[str, Callable[[], list[object]]] = {
        "pressKey": lambda: [rng.choice(keys)],
        "pressSlot": lambda: [rng.randrange(4)],
        "swap": lambda: [rng.randrange(4), rng.randrange(4)],
        "erase": list,
        "draftFrom": lambda: [rng.sample(keys, 4)],
    }
    moves = [[name, makers[name]()] for name in rng.choices(list(makers), [5, 3, 1, 1, 1], k=1000)]
    script = """(m, moves) => {
        const locked = [null, "c", null, null];
        let draft = m.emptyDraft(locked);
        return moves.map(([name, values]) => {
            draft = name === "draftFrom" ? m.draftFrom(...values, locked) : m[name](draft, locked, ...values);
            return draft.slots.map((symbol) => symbol ?? "_").join("");
        });
    }"""
    drafts = set(await run("logic/draft.js", script, moves))
    assert len(drafts) > 100
    assert [each for each in drafts if each[1] != "c" or any(each.count(key) > 1 for key in keys)] == []


async def test_a_hint_replaces_the_notes_that_contradict_it_unless_it_has_no_spot(run: Run) -> None:
    notes = {"locked": ["a", "x", None, None], "crossed_out": ["b", "y"]}
    game = {"hints": ["a", "b", "c"], "hint_positions": [2, 4, None]}
    assert await run("logic/notes.js", "(m, all) => m.withHints(...all, 0)", [notes, game]) == {
        "locked": [None, "a", None, "b"],
        "crossed_out": ["y"],
    }


async def test_the_page_merges_notes_as_the_server_does(run: Run) -> None:
    rng, keys = random.Random(1), "abcdef"

    def random_notes() -> Notes:
        order = rng.sample(keys, len(keys))
        return Notes(
            tuple(order[4 : rng.randint(4, 6)]), tuple(rng.choice([each, None]) for each in order[:4])
        )

    def as_json(notes: Notes) -> dict[str, list[str | None]]:
        return {"crossed_out": list(notes.crossed_out), "locked": list(notes.locked)}

    cases = [(random_notes(), random_notes(), rng.sample(keys, rng.randint(0, 6))) for _ in range(200)]
    arguments = [[as_json(stored), as_json(edited), symbols] for stored, edited, symbols in cases]
    merged = await run("logic/notes.js", "(m, all) => all.map((each) => m.mergeNotes(...each))", arguments)
    assert merged == [as_json(merge_notes(*each)) for each in cases]


async def test_a_pasted_room_code_is_found(run: Run) -> None:
    found = await run("logic/room-code.js", "(m, all) => all.map(m.findRoomCode)", [*PASTED, *PASTED_LETTERS])
    assert [each.upper() for each in found] == [CODE] * len(PASTED) + [LETTER_CODE] * len(PASTED_LETTERS)


def random_board(rng: random.Random, mode: Mode) -> tuple[list[str], list[VisibleResult], dict[str, Any]]:
    """Return a draft, the results that a player can see, and the game as the page receives it."""
    level = rng.choice(list(Level))
    keys = [chr(ord("a") + index) for index in range(level.size)]
    secret = rng.sample(keys, level.places)
    guesses = {tuple(rng.sample(keys, level.places)): None for _ in range(rng.choice([0, 1, 1, 2, 3, 8]))}
    results: list[VisibleResult] = []
    for guess in guesses:
        result = score(secret, guess)
        is_pending = rng.random() < 0.1
        results.append(
            (
                guess,
                Feedback() if is_pending else feedback(mode, result.total, result.exact, result.misplaced),
            )
        )
    rows = [
        {"number": number, "symbols": guess, "name": "Bo", **seen._asdict()}
        for number, (guess, seen) in enumerate(results, 1)
    ]
    is_group = rng.random() < 0.3
    game = {
        "kind": "group" if is_group else "solo",
        "guesses": [] if is_group else rows,
        "feed": [{**row, "number": None} for row in rows] if is_group else [],
        "places": level.places,
        "reveals": sorted(mode.spec.reveals),
        "limit": 20,
        "playing": True,
        "hints": [],
        "hint_positions": [],
    }
    near_miss, first_guesses = [secret[1], secret[0], *secret[2:]], [guess for guess, _ in results[:1]]
    return rng.choice([secret, near_miss, rng.sample(keys, level.places), *first_guesses]), results, game


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.parametrize("mode", Mode)
async def test_the_board_marks_a_row_exactly_when_the_draft_contradicts_a_visible_result(
    run: Run, mode: Mode
) -> None:
    rng = random.Random(3)
    boards = [random_board(rng, mode) for _ in range(1000)]
    script = """async (m, [boards, strings]) => {
        (await import("/i18n.js")).setStrings(strings);
        const [{ patch }, { update }] = [await import("/ui/dom.js"), await import("/state.js")];
        return boards.map(([slots, game]) => {
            update({ draft: { slots, selected: null } });
            patch(document.body, [m.history(game)]);
            const all = (selector) => [...document.querySelectorAll(selector)];
            return [
                all("li .row").flatMap((row, index) => (row.matches(".contradicted") ? [index] : [])),
                all(".check > *").map((each) => each.textContent),
            ];
        });
    }"""

    def expected(draft: list[str], results: list[VisibleResult], game: dict[str, Any]) -> list[list[object]]:
        if (check := check_draft(draft, results)) is None:
            return [[], []]
        sentence = to_plain_text(describe_check(language("en"), check)).partition(" ")[2]  # as in chat
        if (found := check.contradiction) is None:
            return [[], ["✓", sentence]]
        if game["kind"] == "group":
            sentence = sentence.replace(f"guess {found.row + 1}", "the marked guess")
            sentence = sentence.replace(
                language("en").say("check-tried"), language("en").say("check-tried-group")
            )
            sentence = sentence.replace(f"Guess {found.row + 1}", "The marked guess")
        return [[found.row], ["≠", sentence]]

    drafts = [[draft, game] for draft, _, game in boards]
    shown = await run("views/history.js", script, [drafts, export_strings("en")])
    assert shown == [expected(*board) for board in boards]
    assert {sign for _, texts in shown for sign in texts[:1]} == ({"✓", "≠"} if mode.spec.reveals else set())


@pytest.mark.parametrize("mode", Mode)
async def test_the_page_offers_a_hint_from_the_guess_at_which_the_server_does(run: Run, mode: Mode) -> None:
    rng = random.Random(4)
    boards = [board for _ in range(500) if (board := random_board(rng, mode))[2]["kind"] == "solo"]

    offers = await run("logic/deduction.js", "(m, all) => all.map(m.isStuck)", [each[2] for each in boards])

    assert offers == [
        any(should_offer_hint(results[: count + 1]) for count in range(len(results)))
        for _, results, _ in boards
    ]
    assert any(offers) == bool(mode.spec.reveals)


async def test_more_advanced_snapshot_is_chosen_regardless_of_argument_order(run: Run) -> None:
    def snapshot(*pending: bool, hints: str = "", ending: object = None) -> dict[str, object]:
        return {"guesses": [{"pending": each} for each in pending], "hints": list(hints), "ending": ending}

    history = [
        snapshot(),
        snapshot(hints="a"),
        snapshot(True, hints="a"),
        snapshot(False, hints="a"),
        snapshot(False, True, hints="a"),
        snapshot(False, True, hints="a", ending={}),
    ]
    script = "(m, all) => all.map((one) => all.map((other) => all.indexOf(m.furthest(one, other))))"
    order = range(len(history))
    assert await run("logic/snapshots.js", script, history) == [[max(i, j) for j in order] for i in order]


async def test_events_are_parsed_wherever_the_stream_is_split(run: Run) -> None:
    text = 'event: game\ndata: {"name": "data: x"}\n\n: ping\n\nevent: room\r\ndata: null\r\n\r\n'
    script = """(m, text) => [...text].map((_, at) => {
        const first = m.parseEvents(text.slice(0, at));
        return [...first.events, ...m.parseEvents(first.rest + text.slice(at)).events];
    })"""
    events = [{"name": "game", "data": '{"name": "data: x"}'}, {"name": "room", "data": "null"}]
    assert await run("logic/events.js", script, text) == [events] * len(text)


async def test_a_stream_that_falls_silent_is_replaced(page: Page, run: Run) -> None:
    await page.clock.install()
    script = """(m) => new Promise((connected) => {
        window.signals = [];
        window.fetch = async (_, { signal }) => {
            signals.push(signal);
            const start = (stream) => {
                stream.enqueue(new TextEncoder().encode("event: room\\ndata: null\\n\\n"));
                signal.onabort = () => stream.error(signal.reason);
            };
            return new Response(new ReadableStream({ start }));
        };
        m.openStream("api/events", { onEvent: connected, onError() {} });
    })"""
    aborted = "signals.map((signal) => signal.aborted)"
    await run("net/stream.js", script)
    await page.clock.run_for(16_000)  # just past the server's ping interval
    assert await page.evaluate(aborted) == [False]

    await page.clock.run_for(20_000)
    await page.wait_for_function("signals.length === 2")
    assert await page.evaluate(aborted) == [True, False]


async def stop_time(page: Page) -> None:
    await page.clock.install(time=0)
    await page.clock.pause_at(3_600)


@pytest.mark.thorough
async def test_refused_newcomers_do_not_return_together(page: Page, run: Run) -> None:
    await stop_time(page)
    script = """async (m) => {
        const { ApiError } = await import("/net/api.js");
        const refusal = new ApiError({ reason: "server_full" }, 503, 5000);
        const startedAt = Date.now();
        window.waits = [];
        for (let page = 0; page < 200; page++) {
            let attempts = 0;
            m.retry(async () => attempts++ ? waits.push(Date.now() - startedAt) : Promise.reject(refusal));
        }
    }"""
    await run("net/retry.js", script)
    await page.clock.run_for(10_000)
    waits_ms = await page.evaluate("waits")
    assert len(waits_ms) == 200
    assert {wait_ms // 1_000 for wait_ms in waits_ms} - {10} == {5, 6, 7, 8, 9}


# Replaces the server with one that answers only when the test calls `answer`, and lists the requests in `sent`.
_HELD_SERVER = """() => {
    window.sent = [];
    window.fetch = (path) => new Promise((resolve) => {
        sent.push(path);
        window.answer = (body = {}) => resolve(Response.json(body));
    });
}"""


async def answer_after(page: Page, run: Run, path: str, response_ms: int) -> None:
    await run("net/api.js", "(m, path) => { window.response = m.request('GET', path) }", path)
    await page.clock.run_for(response_ms)
    await page.evaluate("async () => { answer(); await response; sent.length = 0 }")


@pytest.mark.parametrize(
    ("path", "response_ms", "idle_ms", "probe_ms"),
    [
        pytest.param("api/session", 100, 0, 600, id="fast"),
        pytest.param("api/session", 1_000, 0, 4_000, id="slow"),
        pytest.param("api/session", 9_000, 0, 8_000, id="before the stream times out"),
        pytest.param("api/session", 1_000, 31_000, 600, id="slow long ago"),
        pytest.param("api/games/1/review", 3_000, 0, 600, id="held on purpose"),
    ],
)
async def test_a_slow_server_is_probed_later(page: Page, run: Run, path, response_ms, idle_ms, probe_ms):
    await stop_time(page)
    await page.evaluate(_HELD_SERVER)
    await answer_after(page, run, path, response_ms)
    await page.clock.run_for(idle_ms)
    await run("net/stream.js", "(m) => { m.openStream('api/events', { onEvent() {}, onError() {} }) }")
    await page.clock.run_for(probe_ms - 10)
    assert await page.evaluate("sent") == ["api/events"]
    await page.clock.run_for(20)
    assert await page.evaluate("sent") == ["api/events", "api/events?after="]


@pytest.mark.parametrize(
    ("response_ms", "expected_ms"),
    [(100, [3_000, 6_000, 12_000, 15_000]), (2_000, [8_000, 8_000, 12_000, 15_000])],
)
async def test_a_late_result_is_read_less_and_less_often(page: Page, run: Run, response_ms, expected_ms):
    await stop_time(page)
    await page.evaluate(_HELD_SERVER)
    await answer_after(page, run, "api/session", response_ms)
    assert await run("net/load.js", "(m) => [1, 2, 3, 4].map(m.resultWaitMs)") == expected_ms


async def test_messages_use_the_plural_forms_of_their_language(run: Run) -> None:
    script = "(m, all) => (m.setStrings(all), [0, 1, 2, 11, 21].map((n) => m.t('guesses-left', { n })))"
    assert await run("i18n.js", script, export_strings("ru")) == [
        "Попыток не осталось",
        "Осталась 1 попытка",
        "Осталось 2 попытки",
        "Осталось 11 попыток",
        "Осталась 21 попытка",
    ]


@pytest.fixture
def new_mode(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Add a mode and its English messages to those that the page receives."""
    extended: Any = StrEnum("extended", [*modes.Mode, "novel"])  # type: ignore[misc]
    source = "app-mode-novel = A new way to play."
    entries = {**language("en").catalog.entries, **Catalog("en", {"novel.ftl": source}).entries}
    monkeypatch.setattr(language("en").catalog, "entries", entries)
    monkeypatch.setattr(miniapp, "Mode", extended)
    monkeypatch.setattr(miniapp.options, "name", lambda _, option: str(option))
    return extended.novel


async def test_the_menu_offers_a_new_mode_without_a_javascript_change(run: Run, new_mode: Any) -> None:
    await run("i18n.js", "(m, all) => m.setStrings(all)", export_strings("en"))
    await run("state.js", "(m, mode) => m.update({ options: { mode } })", new_mode)
    script = """async (m, session) => {
        (await import("/ui/dom.js")).patch(document.body, m.levelsMenu(session));
        return ["[aria-pressed=true]", "p"].map((selector) => document.querySelector(selector).textContent);
    }"""
    session = {"levels": [], "themes": [], "modes": list(type(new_mode))}
    assert await run("views/menus.js", script, session) == ["Novel", "A new way to play."]


@pytest.mark.parametrize(
    ("reveals", "shown", "spoken", "legend"),
    [
        (MARKS, "21", "2 in the right spot, 1 in the wrong spot", "right spotwrong spot"),
        (EXACT, "2", "2 in the right spot", "right spot"),
        (POINTS, "280", "280 of 400 points", "Score 400 to crack the code"),
        (NOTHING, "🙈", "Result hidden", "Results stay hidden until the end"),
    ],
    ids=["marks", "exact", "points", "nothing"],
)
async def test_the_page_shows_what_a_new_mode_reveals(
    run: Run,
    monkeypatch: pytest.MonkeyPatch,
    new_mode: Any,
    reveals: frozenset[Field],
    shown: str,
    spoken: str,
    legend: str,
) -> None:
    monkeypatch.setattr(
        modes, "MODES", {new_mode: ModeSpec(reveals=reveals, final=POINTS, rank={"points": 1})}
    )
    result = feedback(new_mode, points=280, exact=2, misplaced=1)._asdict()
    game = {"mode": new_mode, "reveals": sorted(reveals), "places": 4}
    await run("i18n.js", "(m, all) => m.setStrings(all)", export_strings("en"))
    script = """async (m, [result, game]) => {
        const spoken = (await import("/wording.js")).describeScore(result, game);
        (await import("/ui/dom.js")).patch(document.body, [m.score(result, game), spoken, m.legend(game)]);
        return [...document.body.childNodes].map((node) => node.textContent);
    }"""
    assert await run("views/score.js", script, [result, game]) == [shown, spoken, legend]
