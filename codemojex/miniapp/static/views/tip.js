/** The help below the draft: its check against the results, and a tip. */

import { dismissHintOffer, hideTips, offersHint } from "../actions/compose.js";
import { t } from "../i18n.js";
import { findContradiction, rescore } from "../logic/deduction.js";
import { completed } from "../logic/draft.js";
import { ownGuesses, scored } from "../logic/snapshots.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { describeScore, explainResults } from "../wording.js";
import { iconButton, spoken } from "./controls.js";
import { score } from "./score.js";

/** @import { Game, Score } from "../types.js" */
/** @import { Row } from "./history.js" */

/**
 * Return the line that says whether the draft fits the results, and the row to mark. The line keeps its space while it
 * is empty, so that the draft does not move.
 * @param {Game} game
 * @param {Row[]} rows
 */
export function checkDraft(game, rows) {
  const hasResult = rows.some(({ exact, points }) => exact !== null || points !== null);
  if (!hasResult || state.session?.checks_drafts === false) return {};
  const draft = completed(state.draft);
  const marked = draft && findContradiction(draft, rows);
  /** @param {Score} result */
  const show = (result) => h("span", {}, score(result, game), spoken(describeScore(result, game)));
  const reason = marked && [
    `${marked.number ? t("check-numbered", { number: marked.number }) : t("check-marked")} `,
    show(rescore(draft, marked)),
    `, ${t("check-not")} `,
    show(marked),
  ];
  const sign = h("b.sign", { "aria-hidden": true }, marked ? "≠" : "✓");
  const verdict = draft && [sign, h("span", {}, reason ?? t("check-fits"))];
  return { marked, line: h("p.check", { id: "draft-check", "aria-live": "polite" }, verdict) };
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
