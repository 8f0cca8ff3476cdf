/** Draw the result of a guess: either its counts, inside a green circle and an orange diamond, or its points. */

import { t } from "../i18n.js";
import { h } from "../ui/dom.js";
import { maxPoints } from "../wording.js";

/** @import { Game, Score } from "../types.js" */

/**
 * @param {"exact" | "misplaced"} kind
 * @param {number | null} count Null to draw the shape without a number.
 */
export function mark(kind, count) {
  return h(`span.mark.${kind}`, { class: count === 0 && "none" }, count);
}

/**
 * Draw a result. It is hidden from screen readers, so the caller must also provide it as text.
 * @param {Score & { pending?: boolean, late?: boolean }} result
 * @param {Game} game
 */
export function score({ exact, misplaced, points, pending, late }, game) {
  /** @param {string} kind @param {import("../ui/dom.js").Child[]} children */
  const view = (kind, ...children) => h(`span.score.${kind}`, { key: kind, "aria-hidden": true }, children);
  if (pending) return view("dots", h("i"), h("i"), h("i"));
  if (late) return view("note", t("result-late"));
  if (exact !== null)
    return view("marks", mark("exact", exact), misplaced !== null && mark("misplaced", misplaced));
  if (points !== null)
    return view("points", h("b", {}, points), h("span.meter", { vars: { share: points / maxPoints(game) } }));
  return view("concealed", h("span.emoji", {}, "🙈"));
}

/** @param {Game} game */
export function legend(game) {
  if (!game.reveals.includes("exact")) {
    return h(
      "p.legend",
      {},
      game.reveals.includes("points") ? t("legend-points", { most: maxPoints(game) }) : t("legend-blind"),
    );
  }
  return h(
    "p.legend",
    {},
    h("span", {}, mark("exact", null), t("right-spot")),
    game.reveals.includes("misplaced") && h("span", {}, mark("misplaced", null), t("wrong-spot")),
  );
}
