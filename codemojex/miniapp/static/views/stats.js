/** The player's totals, how many guesses their wins took, and their streak calendar. */

import { loadStats } from "../actions/ending.js";
import { formatDay, formatNumber, levelName, t } from "../i18n.js";
import { state, update } from "../state.js";
import { h } from "../ui/dom.js";
import { card, segmented, spoken, whenLoaded } from "./controls.js";

/** @import { Stats } from "../types.js" */

export const DAY_MS = 86_400_000;

export function statsSheet() {
  return whenLoaded(state.stats, loadStats, (stats) => {
    const { levels } = stats;
    const choices = levels.map(({ level }) => ({ value: level, label: levelName(level) }));
    const level = [state.statsLevel, state.game?.level, levels[0]?.level].find((name) =>
      levels.some((each) => each.level === name),
    );
    const choose = (/** @type {string} */ statsLevel) => update({ statsLevel });
    return [
      figures(stats),
      state.session?.group && h("p.muted.small.centered", {}, t("stats-without-groups")),
      card(
        choices.length > 1 ? t("stats-distribution") : chartTitle(level),
        choices.length > 1 && segmented(t("level"), choices, level ?? undefined, choose),
        distribution(stats, level, null),
      ),
      stats.calendar.days.length > 0 && card(t("calendar"), calendar(stats.calendar)),
    ];
  });
}

/**
 * @param {string} level
 * @param {number | null} highlight How many guesses the player needed in the game that they just won.
 */
export const endingStats = (level, highlight) =>
  whenLoaded(state.stats, loadStats, (stats) => [
    figures(stats),
    h("h3", {}, chartTitle(level)),
    distribution(stats, level, highlight),
  ]);

/** @param {string | null} [level] */
const chartTitle = (level) => t("stats-distribution") + (level ? ` · ${levelName(level)}` : "");

/** @param {Stats} stats */
function figures({ games, cracked, streak, best_streak: best }) {
  return h(
    "div.figures",
    {},
    figure(formatNumber(games), t("stats-played")),
    figure(games ? `${Math.round((100 * cracked) / games)}%` : "–", t("stats-cracked")),
    figure(
      `${streak > 0 ? "🔥" : ""}${streak}`,
      t("stats-streak"),
      best > streak && t("stats-best", { best }),
    ),
  );
}

/**
 * @param {string} value
 * @param {(string | false)[]} labels
 */
function figure(value, ...labels) {
  return h(
    "p.figure",
    {},
    h("b", {}, value),
    labels.map((label) => label && h("small", {}, ` ${label}`)),
  );
}

/**
 * Chart the wins on one level. Guess counts from different levels cannot be compared.
 * @param {Stats} stats
 * @param {string | null | undefined} level
 * @param {number | null} highlight
 */
function distribution({ levels }, level, highlight) {
  const counts = levels.find((each) => each.level === level)?.distribution ?? [];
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
      { class: [guesses === highlight && "latest", n === 0 && "empty"] },
      h("span.number", { "aria-hidden": true }, guesses),
      h("span.bar", { "aria-hidden": true, vars: { share: n / most } }, n || ""),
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
