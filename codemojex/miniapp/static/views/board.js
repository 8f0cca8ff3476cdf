/** The main screen. */

import { playDaily } from "../actions/games.js";
import { canGuess } from "../actions/guesses.js";
import { t } from "../i18n.js";
import { msUntil } from "../net/api.js";
import { h } from "../ui/dom.js";
import { guarded } from "../ui/new-controls.js";
import { gameTitle } from "../wording.js";
import { composer } from "./composer.js";
import { button, screenTitle } from "./controls.js";
import { history } from "./history.js";
import { playerStrip } from "./players.js";

/** @import { Game } from "../types.js" */

/** @param {Game} game */
export function board(game) {
  return [
    h("div.visually-hidden", {}, screenTitle(gameTitle(game))),
    playerStrip(game),
    isWeekend(game.day) && game.guesses.length === 0 && h("p.weekend.muted.small.centered", {}, t("weekend")),
    history(game),
    waiting(game) ?? composer(game, canGuess(game)),
  ];
}

/**
 * If the player cannot guess but the game has no ending yet, say why.
 * @param {Game} game
 */
function waiting({ closes_at: closesAt, day, ending, guesses, limit, playing }) {
  const hasClosed = day && closesAt && msUntil(closesAt) <= 0;
  if (ending || guesses.some(({ pending }) => pending) || (playing && !hasClosed)) return null;
  if (!day) return h("p.waiting", {}, guesses.length < limit ? t("ended-clock") : t("waiting"));
  const next = guarded(button("primary", t("daily-play-new"), playDaily));
  return h("div.waiting", {}, h("p", {}, t("ended-day-over")), next);
}

/** @param {string | null} day An ISO 8601 date. */
const isWeekend = (day) => day !== null && [0, 6].includes(new Date(day).getUTCDay());
