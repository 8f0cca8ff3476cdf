/** The player's totals, and how many guesses their wins took. */

import { loadStats } from "../actions/ending.js";
import { formatNumber, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { button, spoken } from "./controls.js";

/** @import { Stats } from "../types.js" */

/** @param {number | null} highlight How many guesses the player needed in the game that they just won. */
export function statsView(highlight) {
  const { stats } = state;
  if (stats === null) return [h("p.muted.placeholder", {}, t("loading"))];
  if (stats === "failed") return [button("quiet", t("load-again"), loadStats)];
  return [
    h(
      "div.figures",
      {},
      figure(formatNumber(stats.games), t("stats-played")),
      figure(stats.games ? `${Math.round((100 * stats.cracked) / stats.games)}%` : "–", t("stats-cracked")),
      figure(String(stats.rating ?? "–"), t("rating")),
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
