/** The board's rows: the hidden code, past guesses with their results, the draft, and the guesses that remain. */

import { startFrom } from "../actions/compose.js";
import { canGuess } from "../actions/guesses.js";
import { isolate, symbolNames, t } from "../i18n.js";
import { findGuess, ownGuesses } from "../logic/snapshots.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { gestures } from "../ui/gestures.js";
import { icon } from "../ui/icons.js";
import { describeGuess, describeScore } from "../wording.js";
import { draftRow } from "./composer.js";
import { avatar, emoji, spoken } from "./controls.js";
import { legend, score } from "./score.js";
import { checkDraft, tip } from "./tip.js";

/** @import { Game, Score } from "../types.js" */
/** @typedef {Score & { symbols: string[], pending?: boolean, key: string, label: string, number?: number, name?: string, author?: string }} Row */

const MAX_EMPTY_ROWS = 13;

/** @param {Game} game */
export function history(game) {
  const rows = rowsOf(game);
  const used = ownGuesses(game, state.outbox).length;
  const { line, marked } = canGuess(game) ? checkDraft(rows, game) : {};
  const emptyRows = Array.from({ length: Math.min(game.limit - used - 1, MAX_EMPTY_ROWS) }, () =>
    h(
      "div.row",
      {},
      h(
        "span.tiles",
        {},
        Array.from({ length: game.places }, () => h("i")),
      ),
    ),
  );
  return h(
    "section.history",
    {
      class: showsFeed(game) && "feed",
      "aria-label": t("guesses"),
      vars: { places: game.places, rows: rows.length + 1 },
    },
    hiddenCode(game),
    legend(game),
    h(
      "ol.rows",
      {},
      rows.map((row) => rowView(row, game, true, row === marked)),
    ),
    canGuess(game) && draftRow(game, used + 1),
    line,
    tip(game),
    h("div.outlines", { "aria-hidden": true }, emptyRows),
    h("span.visually-hidden", { id: "row-action", "aria-hidden": true }, t("start-from")),
  );
}

/**
 * Draw the code face down above the guesses. It turns over when the game ends.
 * @param {Game} game
 */
function hiddenCode({ places, ending }) {
  const tiles = Array.from({ length: places }, (_, index) => {
    const symbol = ending?.secret[index];
    return h("span.tile", { key: symbol, vars: { index } }, symbol ? emoji(symbol) : "?");
  });
  return h(
    "div.row.code",
    { class: ending && "revealed", "aria-hidden": true },
    icon("lock"),
    h("span.tiles", {}, tiles),
    h("span.score", {}, t("help-code")),
  );
}

/** @param {Game} game */
const showsFeed = (game) => game.kind === "group" && !state.onlyMine;

/**
 * The guesses of a finished game.
 * @param {Game} game
 */
export function finalHistory(game) {
  return h(
    "ol.rows",
    { vars: { places: game.places } },
    rowsOf(game).map((row) => rowView(row, game, false)),
  );
}

/**
 * @param {Game} game
 * @returns {Row[]}
 */
function rowsOf(game) {
  const own = ownGuesses(game, state.outbox).map((guess) => ({
    ...guess,
    key: guess.symbols.join(),
    label: describeGuess(guess, game),
  }));
  if (!showsFeed(game)) return own;
  const feed = game.feed.map((entry, index) => {
    const name = entry.you ? t("you") : isolate(entry.name);
    const label = t("feed-guess", {
      name,
      names: symbolNames(entry.symbols),
      result: describeScore(entry, game),
    });
    // Two players can have the same name and make the same guess, so count earlier copies to keep the row's key unique.
    const twins = game.feed
      .slice(0, index)
      .filter((each) => each.symbols.join() === entry.symbols.join()).length;
    return { ...entry, name, author: entry.name, label, key: `${entry.symbols.join()}${twins || ""}` };
  });
  const inFlight = own.filter(
    (guess) =>
      guess.pending &&
      !findGuess(
        game.feed.filter(({ you }) => you),
        guess.symbols,
      ),
  );
  return [
    ...feed,
    ...inFlight.map((guess) => ({
      ...guess,
      key: `${guess.key} pending`,
      number: undefined,
      name: t("you"),
      author: state.session?.player.name,
    })),
  ];
}

/**
 * @param {Row} row
 * @param {Game} game
 * @param {boolean} live Whether the row shows the notes and can be copied into the draft.
 * @param {boolean} [marked] Whether the draft contradicts its result.
 */
function rowView(row, game, live, marked) {
  const { crossed_out: crossedOut, locked } = state.notes;
  const tiles = row.symbols.map((symbol, index) =>
    h(
      "span.tile",
      {
        class: live && [crossedOut.includes(symbol) && "crossed-out", locked[index] === symbol && "locked"],
        vars: { index },
      },
      h("span.emoji", {}, symbol),
    ),
  );
  const classes = [
    row.pending && "pending",
    row.symbols.join() === game.ending?.secret.join() && "cracked",
    row.name && "named",
    marked && "contradicted",
  ];
  const cells = [
    h(row.name ? "span.name" : "span.number", { "aria-hidden": true }, row.name ?? row.number),
    row.author !== undefined && avatar(row.author),
    h("span.tiles", { "aria-hidden": true }, tiles),
    score(row, game),
    spoken(row.label),
  ];
  const action = {
    "aria-describedby": marked ? "draft-check row-action" : "row-action",
    title: t("start-from"),
    ...gestures({ tap: () => startFrom(row.symbols) }),
  };
  return h(
    "li",
    { key: row.key },
    live ? h("button.row", { class: classes, ...action }, cells) : h("div.row", { class: classes }, cells),
  );
}
