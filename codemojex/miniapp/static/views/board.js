/** The main screen. */

import { canGuess } from "../actions/guesses.js";
import { t } from "../i18n.js";
import { h } from "../ui/dom.js";
import { gameTitle } from "../wording.js";
import { composer } from "./composer.js";
import { screenTitle } from "./controls.js";
import { history } from "./history.js";
import { playerStrip } from "./players.js";

/** @param {import("../types.js").Game} game */
export function board(game) {
  const waiting = !game.playing && !game.ending && game.guesses.every(({ pending }) => !pending);
  return [
    h("div.visually-hidden", {}, screenTitle(gameTitle(game))),
    playerStrip(game),
    isWeekend(game.day) && game.guesses.length === 0 && h("p.weekend.muted.small.centered", {}, t("weekend")),
    history(game),
    waiting ? h("p.waiting", {}, t("waiting")) : composer(game, canGuess(game)),
  ];
}

/** @param {string | null} day An ISO 8601 date. */
const isWeekend = (day) => day !== null && [0, 6].includes(new Date(day).getUTCDay());
