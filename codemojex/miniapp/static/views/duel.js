/** The card of a duel, with the winner and the total score: after a challenge or a rematch, and in the list of rivals. */

import { rematch } from "../actions/games.js";
import { allowMessages, awaitsRival } from "../actions/messages.js";
import { isolate, t } from "../i18n.js";
import { hasWriteAccess } from "../platform/telegram.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { duelVerdict } from "../wording.js";
import { button, card, spoken } from "./controls.js";

/** @import { Duel, DuelSide, Ending, Game, Rivalry } from "../types.js" */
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
function duelView(name, duel, footer) {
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

/**
 * List the recent rivals, each with the latest duel and a button for the next game.
 * @param {Rivalry[]} rivals
 */
export const rivalsList = (rivals) => rivals.map((each) => duelView(each.name, each.duel, nextMove(each)));

/** @param {Rivalry} rivalry */
export function rivalHeadline({ name, duel, turn }) {
  return turn === "yours" ? t("rivals-your-turn", { name: isolate(name) }) : duelVerdict(name, duel);
}

/** @param {Rivalry} rivalry */
function nextMove({ name, game_id: id, turn }) {
  if (turn === "theirs") return h("p.muted.small", {}, t("rematch-pending", { name: isolate(name) }));
  const play = () => rematch(id, name);
  const control =
    turn === "yours" ? button("primary", t("rivals-play"), play) : button("secondary", t("rematch"), play);
  return guarded(control, `game ${id}`);
}
