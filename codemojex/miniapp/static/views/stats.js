/** The player's totals, how many guesses their wins took, and their streak calendar. */

import { loadStats } from "../actions/ending.js";
import { formatDay, formatNumber, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { spoken, whenLoaded } from "./controls.js";

/** @import { Stats } from "../types.js" */

const DAY_MS = 86_400_000;

export function statsSheet() {
  return whenLoaded(state.stats, loadStats, (stats) => {
    const n = stats.games_until_rated;
    return [
      ...summary(stats, null, n > 0 ? null : stats.rating),
      stats.calendar.days.length > 0 && h("h3", {}, t("calendar")),
      ...calendar(stats.calendar),
      n > 0 && h("p.muted.small.centered", {}, t("rating-pending", { n })),
    ];
  });
}

/** @param {number | null} highlight How many guesses the player needed in the game that they just won. */
export const endingStats = (highlight) =>
  whenLoaded(state.stats, loadStats, (stats) => summary(stats, highlight, null));

/**
 * @param {Stats} stats
 * @param {number | null} highlight
 * @param {number | null} rating
 */
function summary(stats, highlight, rating) {
  return [
    h(
      "div.figures",
      {},
      figure(formatNumber(stats.games), t("stats-played")),
      figure(stats.games ? `${Math.round((100 * stats.cracked) / stats.games)}%` : "–", t("stats-cracked")),
      rating !== null && figure(String(rating), t("rating")),
      figure(
        String(stats.streak),
        t("stats-streak"),
        stats.best_streak > stats.streak && t("stats-best", { best: stats.best_streak }),
      ),
    ),
    h("h3", {}, t("stats-distribution")),
    distribution(stats.distribution, highlight),
  ];
}

/**
 * @param {string} value
 * @param {(string | false)[]} labels
 */
export function figure(value, ...labels) {
  return h(
    "p.figure",
    {},
    h("b", {}, value),
    labels.map((label) => label && h("small", {}, ` ${label}`)),
  );
}

/**
 * @param {Stats["distribution"]} counts
 * @param {number | null} highlight
 */
function distribution(counts, highlight) {
  const games = new Map(counts.filter((each) => each.games > 0).map((each) => [each.guesses, each.games]));
  if (games.size === 0) return h("p.muted", {}, t("stats-empty"));
  const first = Math.max(1, Math.min(...games.keys()) - 1);
  const last = Math.max(...games.keys(), first + 3);
  const most = Math.max(...games.values());
  const bars = Array.from({ length: last - first + 1 }, (_, index) => {
    const guesses = first + index;
    const n = games.get(guesses) ?? 0;
    return h(
      "li",
      { class: guesses === highlight && n > 0 && "latest" },
      h("span.number", { "aria-hidden": true }, guesses),
      h("span.bar", { "aria-hidden": true, vars: { share: n / most } }, n),
      spoken(`${t("guess-count", { n: guesses })}: ${t("game-count", { n })}`),
    );
  });
  return h("ul.distribution", {}, bars);
}

/**
 * Draw whole weeks, from the player's first recent daily to today.
 * @param {Stats["calendar"]} calendar
 */
function calendar({ today, first_weekday: firstWeekday, days }) {
  if (days.length === 0) return [];
  const firstDayMs = Date.parse(today) - (days.length - 1) * DAY_MS;
  // JavaScript numbers the weekdays from Sunday, and the API from Monday.
  const offset = (new Date(firstDayMs).getUTCDay() + 13 - firstWeekday) % 7;
  /** @param {number} cell */
  const dayAt = (cell) => firstDayMs + (cell - offset) * DAY_MS;
  const labels = {
    cracked: t("day-cracked"),
    missed: t("duel-missed"),
    frozen: t("day-frozen"),
    skipped: t("day-skipped"),
    open: t("friend-not-started"),
  };
  const cells = Array.from({ length: Math.ceil((offset + days.length) / 7) * 7 }, (_, cell) => {
    const kind = days[cell - offset];
    return h(
      "span.day",
      { class: kind ?? "outside", "aria-current": cell - offset === days.length - 1 ? "date" : null },
      h("span", { "aria-hidden": true }, kind === "frozen" ? "🧊" : new Date(dayAt(cell)).getUTCDate()),
      kind && spoken(`${formatDay(dayAt(cell))}: ${labels[kind]}`),
    );
  });
  const weekdays = Array.from({ length: 7 }, (_, cell) =>
    h("span.muted", { "aria-hidden": true }, formatDay(dayAt(cell), { weekday: "short" })),
  );
  const legend = /** @type {const} */ ([
    ["cracked", "🟩"],
    ["missed", "🟧"],
    ["frozen", "🧊"],
  ])
    .filter(([kind]) => days.includes(kind))
    .map(([kind, symbol]) => h("span", {}, `${symbol} ${labels[kind]}`));
  return [
    h("div.calendar", {}, weekdays, cells),
    h("p.calendar-key.muted.small", { "aria-hidden": true }, legend),
  ];
}
