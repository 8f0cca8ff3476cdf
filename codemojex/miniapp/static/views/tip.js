/** The tip below the draft, which explains notes mode, offers a hint or guides a new player. */

import { hideTips } from "../actions/compose.js";
import { t } from "../i18n.js";
import { completed } from "../logic/draft.js";
import { ownGuesses, scored } from "../logic/snapshots.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { explainResults } from "../wording.js";
import { iconButton } from "./controls.js";

/** @import { Game } from "../types.js" */

/** @param {Game} game */
export function tip(game) {
  const offer = game.offers_hint && !state.outage && t("tip-stuck");
  const note = state.noting ? t("notes-how") : offer;
  const text = note || (state.tips && game.playing && lesson(game));
  return h(
    "div.tip-area",
    { "aria-live": "polite" },
    text && h("div.tip", {}, h("p", {}, text), !note && iconButton("close", t("hide-tips"), hideTips)),
  );
}

/** @param {Game} game */
function lesson(game) {
  const [first, ...later] = scored(game);
  // Every lesson asks for a guess, which must wait for the previous one.
  if (state.outage || (!first && ownGuesses(game, state.outbox).length > 0)) return null;
  if (!first) return completed(state.draft) ? t("tip-submit") : t("tip-begin", { n: game.places });
  switch (later.length) {
    case 0:
      if (first.exact === 0 && first.misplaced === 0) return t("tip-none");
      if (first.exact !== null && first.misplaced !== null)
        return t("tip-marks", { exact: first.exact, misplaced: first.misplaced });
      return explainResults(game.reveals);
    case 1:
      return t("tip-reuse");
    case 2:
      return t("tip-notes");
    default:
      return null;
  }
}
