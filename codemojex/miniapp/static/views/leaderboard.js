/** The global leaderboard, by points and by rating. */

import { loadLeaderboard, setNamed } from "../actions/leaderboard.js";
import { formatNumber, isolate, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { card, segmented, toggle, whenLoaded } from "./controls.js";

/** @import { Board, LeaderRow } from "../types.js" */

const MAX_RANK = 10_000; // the server does not count further

export function leaderboardSheet() {
  const periods = Object.entries({
    today: t("period-today"),
    week: t("period-week"),
    month: t("period-month"),
    last: t("period-last"),
    all: t("period-all"),
  }).map(([value, label]) => ({ value, label }));
  return [
    segmented(t("period"), periods, state.period, loadLeaderboard),
    ...whenLoaded(state.leaderboard, loadLeaderboard, ({ points, ratings, named }) => [
      board(t("points"), points, t("points-none")),
      ratings && board(t("rating"), ratings, t("ratings-none")),
      Boolean(state.session?.registered_at) &&
        h(
          "div.card",
          { key: "name" },
          h("p.muted.small", {}, t("show-name-about")),
          toggle("person", t("show-name"), named, setNamed),
        ),
    ]),
  ];
}

/**
 * @param {string} title
 * @param {Board} board
 * @param {string} emptyText
 */
function board(title, { rows, mine }, emptyText) {
  const all = mine ? [...rows, mine] : rows;
  return card(title, all.length > 0 ? h("ol.people.leaders", {}, all.map(row)) : h("p.muted", {}, emptyText));
}

/** @param {LeaderRow} leader */
function row({ rank, name, you, value }) {
  return h(
    "li",
    { class: you && "you" },
    h("span.number", {}, rank > MAX_RANK ? `${formatNumber(MAX_RANK)}+` : formatNumber(rank)),
    h("span.item-text", {}, h("b", {}, you ? t("you") : name === null ? t("anonymous") : isolate(name))),
    h("b", {}, formatNumber(value)),
  );
}
