/** The controls for composing a guess: the board's current row, the emoji keys and the toolbar. */

import {
  clear,
  crossOut,
  erase,
  lock,
  offersHint,
  slotLabel,
  swapSlots,
  tapKey,
  tapSlot,
  toggleNoting,
} from "../actions/compose.js";
import { isSending, submit } from "../actions/guesses.js";
import { showSheet } from "../actions/navigation.js";
import { symbolName, t } from "../i18n.js";
import { completed } from "../logic/draft.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { gestures } from "../ui/gestures.js";
import { icon } from "../ui/icons.js";
import { guarded } from "../ui/new-controls.js";
import { keyLetter } from "../ui/shortcuts.js";
import { hintedSpot } from "../wording.js";
import { emoji } from "./controls.js";

/** @import { Game } from "../types.js" */

/**
 * @param {Game} game
 * @param {boolean} active False once the last guess has been submitted.
 */
export function composer(game, active) {
  const columns = game.keys.length % 6 === 0 ? 6 : 4;
  return h(
    "div.composer",
    { class: [state.noting && "noting", !active && "inactive"], "data-keys": game.keys.length },
    h(
      "div.keys",
      { role: "group", "aria-label": t("keys"), vars: { columns } },
      game.keys.map((symbol, index) => key(symbol, index, game)),
    ),
    toolbar(game, active),
  );
}

/**
 * The board's current row, which holds the draft.
 * @param {Game} game
 * @param {number} number The number of the guess.
 */
export function draftRow(game, number) {
  return h(
    "div.row.draft",
    { class: state.noting && "noting" },
    icon("next"),
    h(
      "div.slots",
      { role: "group", "aria-label": t("draft") },
      state.draft.slots.map((symbol, index) => slot(symbol, index, game)),
    ),
    h("span.score.count", { "aria-hidden": true }, h("b", {}, number), `/${game.limit}`),
  );
}

/**
 * @param {string | null} symbol
 * @param {number} index
 * @param {Game} game
 */
function slot(symbol, index, game) {
  const { selected, slots } = state.draft;
  const locked = Boolean(state.notes.locked[index]);
  const hinted = locked && hintedSpot(game, symbol ?? "") === index + 1;
  const next = !state.noting && selected === null && slots.indexOf(null) === index;
  return h(
    "button.slot",
    {
      class: [symbol && "filled", locked && "locked", next && "next"],
      "aria-label": slotLabel(index),
      "aria-pressed": selected === index,
      "data-repeats": true,
      ...gestures({
        tap: () => tapSlot(index),
        hold: symbol ? () => lock(index) : undefined,
        drop: symbol && !locked ? (target) => swapSlots(index, target) : null,
      }),
    },
    symbol && emoji(symbol),
    locked && h("span.badge", { class: hinted && "hinted" }, icon(hinted ? "bulb" : "lock")),
    symbol && selected === index && h("span.badge", {}, icon("close")),
  );
}

/**
 * @param {string} symbol
 * @param {number} index
 * @param {Game} game
 */
function key(symbol, index, game) {
  const name = symbolName(symbol);
  const crossedOut = state.notes.crossed_out.includes(symbol);
  const hinted = game.hints.includes(symbol);
  const spot = hintedSpot(game, symbol);
  const hintLabel = spot ? t("key-hinted-spot", { name, spot }) : t("key-hinted", { name });
  return h(
    "button.key",
    {
      class: crossedOut && "crossed-out",
      "aria-label": hinted ? hintLabel : crossedOut ? t("key-crossed-out", { name }) : name,
      "aria-pressed": state.draft.slots.includes(symbol),
      "aria-keyshortcuts": keyLetter(index),
      "data-repeats": true,
      ...gestures({ tap: () => tapKey(symbol), hold: () => crossOut(symbol) }),
    },
    emoji(symbol),
    hinted && h("span.badge.hinted", { "aria-hidden": true }, spot ?? icon("bulb")),
  );
}

/**
 * @param {Game} game
 * @param {boolean} active
 */
function toolbar(game, active) {
  const ready = active && completed(state.draft) !== null && !isSending(game);
  // Opening with hints would beat unaided play, and friends compare their results in the daily.
  const hasHints = game.kind !== "daily" || game.guesses.length >= 2 || game.hints.length > 0;
  return h(
    "div.toolbar",
    {},
    guarded(
      h(
        "button.tool",
        {
          id: "hint",
          hidden: hasHints ? null : "",
          class: offersHint(game) && "offered",
          "aria-haspopup": "dialog",
          onclick: () => showSheet("hint"),
        },
        icon("bulb"),
        t("hint"),
      ),
    ),
    h(
      "button.tool",
      { id: "notes", "aria-pressed": state.noting, ...gestures({ tap: toggleNoting }) },
      icon("pencil"),
      t("notes"),
    ),
    // Submit uses `aria-disabled` instead of `disabled`, so that it keeps the focus after a guess, and so that tapping
    // it can still explain why the guess cannot be sent.
    h(
      "button.button.primary",
      { id: "submit", "aria-disabled": !ready, ...gestures({ tap: submit }) },
      t("submit"),
    ),
    h(
      "button.tool",
      { id: "erase", "data-repeats": true, ...gestures({ tap: erase, hold: clear }) },
      icon("erase"),
      t("erase"),
    ),
  );
}
