/** How to play, with a worked example. */

import { symbolNames, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { explainResults } from "../wording.js";
import { emoji, spoken } from "./controls.js";
import { mark } from "./score.js";

const CODE = ["🍎", "🍌", "🍇", "🍓"];
const GUESS = ["🍎", "🍇", "🍒", "🍓"];

export function help() {
  const { game } = state;
  const reveals = game?.reveals ?? ["misplaced"];
  return [
    h("p", {}, t("help-goal")),
    reveals.includes("misplaced") ? example() : h("p", {}, explainResults(reveals)),
    h("h3", {}, t("help-results")),
    h(
      "ul.bullets",
      {},
      [t("help-par"), t("help-hint")].map((text) => h("li", {}, text)),
    ),
    h("h3", {}, t("help-moves")),
    h(
      "ul.bullets",
      {},
      [t("help-swap"), t("help-reuse"), t("help-check"), t("help-notes")].map((text) => h("li", {}, text)),
    ),
    h("div.keyboard-only", {}, h("h3", {}, t("help-keyboard")), h("p", {}, t("help-shortcuts"))),
    game && h("h3", {}, t("fingerprint")),
    game && h("code.fingerprint", {}, game.fingerprint.slice(0, 16)),
    game && h("p.muted.small", {}, t("fingerprint-about")),
  ];
}

function example() {
  return h(
    "div.card.example",
    {},
    row(t("help-code"), CODE),
    row(t("help-guess"), GUESS),
    h("p.explained", {}, mark("exact", 2), t("help-exact")),
    h("p.explained", {}, mark("misplaced", 1), t("help-misplaced")),
    h("p.muted.small", {}, t("help-counts")),
  );
}

/**
 * @param {string} label
 * @param {string[]} symbols
 */
function row(label, symbols) {
  return h(
    "p.example-row",
    {},
    h("span.muted", {}, label),
    h(
      "span.tiles",
      {},
      symbols.map((symbol) => h("span.tile", {}, emoji(symbol))),
    ),
    spoken(symbolNames(symbols)),
  );
}
