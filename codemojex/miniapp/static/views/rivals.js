/** The list of recent rivals, each with the latest duel and a button for the next game. */

import { rematch } from "../actions/games.js";
import { isolate, t } from "../i18n.js";
import { h } from "../ui/dom.js";
import { duelVerdict } from "../wording.js";
import { button } from "./controls.js";
import { duelView } from "./duel.js";

/** @import { Rivalry } from "../types.js" */

/** @param {Rivalry[]} rivals */
export const rivalsList = (rivals) => rivals.map((each) => duelView(each.name, each.duel, nextMove(each)));

/** @param {Rivalry} rivalry */
export function rivalHeadline({ name, duel, turn }) {
  return turn === "yours" ? t("rivals-your-turn", { name: isolate(name) }) : duelVerdict(name, duel);
}

/** @param {Rivalry} rivalry */
function nextMove({ name, game_id: id, turn }) {
  if (turn === "theirs") return h("p.muted.small", {}, t("rematch-pending", { name: isolate(name) }));
  const play = () => rematch(id, name);
  return turn === "yours"
    ? button("primary", t("rivals-play"), play)
    : button("secondary", t("rematch"), play);
}
