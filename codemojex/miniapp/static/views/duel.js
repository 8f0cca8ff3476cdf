/** The card shown after a challenge or a rematch, with the winner and the total score. */

import { allowMessages, awaitsRival } from "../actions/messages.js";
import { isolate, t } from "../i18n.js";
import { hasWriteAccess } from "../platform/telegram.js";
import { h } from "../ui/dom.js";
import { duelVerdict } from "../wording.js";
import { button, card, spoken } from "./controls.js";

/** @import { Duel, DuelSide, Ending, Game } from "../types.js" */
/** @import { Child } from "../ui/dom.js" */

/**
 * @param {Game} game
 * @param {Ending} ending
 */
export function duelCard(game, { duel }) {
  const { rival } = game;
  if (!rival) return null;
  if (duel) return duelView(rival.name, duel);
  if (!awaitsRival(game)) return null;
  const values = { name: isolate(rival.name) };
  if (hasWriteAccess()) return card(t("rematch"), h("p", {}, t("duel-waiting", values)));
  return card(
    t("rematch"),
    h("p", {}, t("duel-waiting-silent", values)),
    button("secondary", t("allow-messages"), allowMessages, "bell"),
  );
}

/**
 * @param {string} name The rival's name.
 * @param {Duel} duel
 * @param {Child} [footer]
 */
export function duelView(name, duel, footer) {
  const { wins, losses, draws } = duel.score;
  return h(
    "section.card.duel",
    {},
    h("h2", {}, duelVerdict(name, duel)),
    side(t("you"), duel.mine),
    h(
      "p.duel-score",
      {},
      spoken(t("duel-score")),
      h("b", {}, `${wins} : ${losses}`),
      draws > 0 && h("small", {}, t("duel-ties", { n: draws })),
    ),
    side(isolate(name), duel.theirs),
    footer,
  );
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
