/** The top bar: the wordmark, the current game, guesses left, the timer and the connection. */

import { rivalNews } from "../actions/friends.js";
import { goBack, showSheet } from "../actions/navigation.js";
import { formatDay, formatDuration, t } from "../i18n.js";
import { ownGuesses } from "../logic/snapshots.js";
import { msUntil } from "../net/api.js";
import { hasBackButton } from "../platform/telegram.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { icon } from "../ui/icons.js";
import { gameTitle } from "../wording.js";
import { iconButton, spoken } from "./controls.js";

/** @import { Game } from "../types.js" */

const SHOW_TIMER_MS = 60 * 60_000;
const URGENT_MS = 60_000;

export function header() {
  const game = state.screen === "board" || state.screen === "ending" ? state.game : null;
  const title = game ? gameTitle(game) : state.screen === "group" ? t("group") : t("race");
  return h(
    "header",
    {},
    state.screen === "room" && state.game && !hasBackButton() && iconButton("back", t("back"), goBack),
    h(
      "button.switcher",
      { id: "switcher", "aria-haspopup": "dialog", onclick: () => showSheet("games") },
      wordmark(),
      subtitle(title, game),
      spoken(t("games")),
    ),
    game && timer(game),
    iconButton("chart", t("stats"), () => showSheet("stats")),
    iconButton("menu", t("menu"), () => showSheet("menu")),
  );
}

/** The game's name, with the two marks of a result in place of its two o's. */
function wordmark() {
  return h("span.wordmark", { "aria-hidden": true }, "c", h("i.exact"), "dem", h("i.misplaced"), "jex");
}

/**
 * @param {string} title
 * @param {Game | null} game
 */
function subtitle(title, game) {
  const isOnline = state.connection === "online";
  return h(
    "span.switcher-title",
    { class: !isOnline && "offline" },
    h("b", {}, title),
    icon("down"),
    (state.session?.daily.state === "new" || rivalNews()) && h("span.dot"),
    h("span.status", {}, isOnline ? game && status(game) : connection()),
  );
}

/** @param {Game} game */
function status(game) {
  if (game.ending && game.day) return formatDay(game.day);
  if (game.ending) return game.ending.won ? t("cracked") : t("finished");
  if (game.day && timer(game)) return t("closes-soon");
  return t("guesses-left", { n: Math.max(0, game.limit - ownGuesses(game, state.outbox).length) });
}

function connection() {
  return h("span.connection", {}, state.connection === "maintenance" ? t("maintenance") : t("reconnecting"));
}

/** @param {Game} game */
export function timer({ closes_at: closesAt, ending, kind }) {
  if (!closesAt || ending) return null;
  const ms = msUntil(closesAt);
  if (kind === "daily" && ms > SHOW_TIMER_MS) return null;
  return h(
    "span.timer",
    { role: "timer", class: ms < URGENT_MS && "urgent" },
    spoken(t("time-left")),
    kind === "daily" && "⏳ ", // otherwise it looks like the time of day
    formatDuration(ms),
  );
}
