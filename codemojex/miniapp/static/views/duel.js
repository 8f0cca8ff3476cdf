/** After a challenge or a rematch: who won, and the running score. */

import { isolate, t } from "../i18n.js";
import { h } from "../ui/dom.js";
import { card, spoken } from "./controls.js";

/** @import { DuelSide, Ending, Game } from "../types.js" */

/**
 * @param {Game} game
 * @param {Ending} ending
 */
export function duelCard({ rival }, { duel }) {
  if (!rival) return null;
  const name = isolate(rival.name);
  if (!duel) return card(t("rematch"), h("p", {}, t("duel-waiting", { name })));
  const { wins, losses, draws } = duel.score;
  const [mine, theirs] = [cost(duel.mine), cost(duel.theirs)];
  const verdict =
    mine === theirs
      ? t("duel-tied", { name })
      : mine < theirs
        ? t("duel-won", { name })
        : t("duel-lost", { name });
  return h(
    "section.card.duel",
    {},
    h("h2", {}, verdict),
    side(t("you"), duel.mine),
    h(
      "p.duel-score",
      {},
      spoken(t("duel-score")),
      h("b", {}, `${wins} : ${losses}`),
      draws > 0 && h("small", {}, t("duel-ties", { n: draws })),
    ),
    side(name, duel.theirs),
  );
}

/** @param {DuelSide} side */
function cost({ cracked, guesses, hints }) {
  return cracked ? guesses + hints : Number.POSITIVE_INFINITY;
}

/**
 * @param {string} name
 * @param {DuelSide} result
 */
function side(name, { cracked, guesses, hints }) {
  return h(
    "p.item-text",
    {},
    h("b", {}, name),
    h("small", {}, cracked ? t("guess-count", { n: guesses }) : t("duel-missed")),
    cracked && hints > 0 && h("small", {}, t("duel-hints", { n: hints })),
  );
}
