/** The help below the draft: its check against the results, and a tip. */

import { dismissHintOffer, hideTips, offersHint } from "../actions/compose.js";
import { t } from "../i18n.js";
import { findBrokenHint, findContradiction, rescore } from "../logic/deduction.js";
import { completed } from "../logic/draft.js";
import { findGuess, ownGuesses, scored } from "../logic/snapshots.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { describeHint, explainResults } from "../wording.js";
import { iconButton } from "./controls.js";

/** @import { Game, Score } from "../types.js" */
/** @import { Row } from "./history.js" */

/**
 * Return the line that says whether the draft fits the results and the hints, and the row to mark. The line keeps its
 * space while it is empty, so that the draft does not move.
 * @param {Row[]} rows
 * @param {Game} game
 */
export function checkDraft(rows, game) {
  const hasResult = rows.some(({ exact, points }) => exact !== null || points !== null);
  if (!hasResult || state.session?.checks_drafts === false) return {};
  const draft = completed(state.draft);
  const earlier = draft && findGuess(rows, draft);
  const tried = draft && earlier && findContradiction(draft, [earlier]);
  const marked = tried || (draft && findContradiction(draft, rows));
  const conclusion = !tried ? t("check-draft") : tried.number ? t("check-tried") : t("check-tried-group");
  const hinted = draft && findBrokenHint(draft, game);
  const explanation =
    draft && marked ? explainContradiction(draft, marked) : hinted && describeHint(game, hinted);
  const reason = explanation ? [h("b", {}, conclusion), ` ${explanation}`] : null;
  const sign = h("b.sign", { "aria-hidden": true }, reason ? "≠" : "✓");
  const verdict = draft && [sign, h("span", {}, reason ?? t("check-fits"))];
  return { marked, line: h("p.check", { id: "draft-check", "aria-live": "polite" }, verdict) };
}

/**
 * Say what a row's result requires of the code.
 * @param {string[]} draft
 * @param {Row} row
 */
function explainContradiction(draft, row) {
  const { number = 0, exact: keep, misplaced: move } = row;
  if (keep !== null && move !== null) {
    const advice = advise(keep, move, draft.length);
    return number ? t("check-marks", { number, advice }) : t("check-marks-marked", { advice });
  }
  const show = (/** @type {Score} */ { exact, points }) => String(points ?? exact);
  const [result, seen] = [show(rescore(draft, row)), show(row)];
  if (findGuess([row], draft)) return t("check-scored", { seen });
  return number ? t("check-score", { number, result, seen }) : t("check-score-marked", { result, seen });
}

/**
 * @param {number} keep
 * @param {number} move
 * @param {number} places
 */
function advise(keep, move, places) {
  if (keep && move) {
    const advice = t("check-keep-move", { keep, move });
    return keep + move === places ? advice : t("check-then-drop", { advice });
  }
  if (keep) return t("check-keep", { keep });
  if (move === places) return t("check-move-all");
  return move ? t("check-move", { move }) : t("check-none");
}

/**
 * Explain notes mode, offer a hint or guide a new player.
 * @param {Game} game
 */
export function tip(game) {
  const offer = offersHint(game) && !state.outage && t("tip-stuck");
  const text = state.noting ? t("notes-how") : offer || (state.tips && game.playing && lesson(game));
  const [label, onclick] = offer ? [t("not-now"), dismissHintOffer] : [t("hide-tips"), hideTips];
  const close = !state.noting && iconButton("close", label, onclick);
  return h(
    "div.tip-area",
    { "aria-live": "polite" },
    text && h("div.tip", { class: text === offer && "hint-offer" }, h("p", {}, text), close),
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
