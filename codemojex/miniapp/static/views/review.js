/** The coach's review. The lesson comes first, followed by expandable details. */

import { loadReview } from "../actions/ending.js";
import { formatNumber, symbolNames, t } from "../i18n.js";
import { findGuess } from "../logic/snapshots.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { focus } from "../ui/effects.js";
import { icon } from "../ui/icons.js";
import { describeScore } from "../wording.js";
import { button, card, emoji, menuItem, spoken } from "./controls.js";
import { score } from "./score.js";

/** @import { Game, Review } from "../types.js" */

const MAX_GRADE = 99;

/** @param {Game} game */
export function reviewSection(game) {
  return h("div", { id: "review", tabindex: -1 }, content(game));
}

function request() {
  focus("#review"); // move the focus off the button, which is about to be removed
  loadReview();
}

/** @param {Game} game */
function content(game) {
  const { review } = state;
  if (review === null)
    return h(
      "div.menu",
      {},
      menuItem({ symbol: "🧠", title: t("review-open"), detail: t("review-teaser"), onclick: request }),
    );
  if (review === "loading") return card(t("review"), h("p.muted.placeholder", {}, t("review-loading")));
  if (review === "failed") return card(t("review"), button("quiet", t("load-again"), request));
  const [lesson, ...rest] = unbroken(review.lesson).split("\n");
  return card(
    t("review"),
    h("p.lesson", {}, h("b", {}, lesson), rest.length > 0 && h("span.muted", {}, ` ${rest.join(" ")}`)),
    h(
      "details",
      {},
      h("summary", {}, t("review-details"), icon("down")),
      h(
        "ol.steps",
        { vars: { places: game.places } },
        review.guesses.map((each, index) => step(each, index + 1, game)),
      ),
      h(
        "div.grades",
        {},
        review.skill !== null && grade(t("skill"), review.skill),
        grade(t("luck"), review.luck),
      ),
      h("p.muted.small", {}, t("review-about")),
    ),
  );
}

/**
 * @param {string} label
 * @param {number} value
 */
function grade(label, value) {
  return h(
    "p.grade",
    {},
    h("span", {}, `${label} `),
    h("b", {}, value, h("small", {}, `/${MAX_GRADE}`)),
    h("span.meter", { vars: { share: value / MAX_GRADE } }),
  );
}

/**
 * @param {Review["guesses"][number]} reviewed
 * @param {number} number
 * @param {Game} game
 */
function step({ symbols, before, after, comment }, number, game) {
  const guess = findGuess(game.guesses, symbols);
  return h(
    "li",
    {},
    h(
      "div.row",
      {},
      h("span.number", { "aria-hidden": true }, number),
      h(
        "span.tiles",
        {},
        symbols.map((symbol) => h("span.tile", {}, emoji(symbol))),
      ),
      guess && score(guess, game),
      spoken(
        t("guess", { number, names: symbolNames(symbols), result: guess ? describeScore(guess, game) : "" }),
      ),
    ),
    h("p.small", {}, unbroken(comment)),
    h("p.muted.small", {}, t("review-codes", { before: formatNumber(before), after: formatNumber(after) })),
  );
}

/**
 * Keep a row of emojis on one line, by putting word joiners between them.
 * @param {string} text
 */
function unbroken(text) {
  return text.replace(/\p{Extended_Pictographic}(?=\p{Extended_Pictographic})/gu, "$&\u2060");
}
