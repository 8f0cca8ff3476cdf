/** Actions that edit the draft guess and the notes. None of them waits for the network. */

import { symbolName, symbolNames, t } from "../i18n.js";
import { isStuck } from "../logic/deduction.js";
import * as drafts from "../logic/draft.js";
import { toggleCrossedOut, toggleLock } from "../logic/notes.js";
import { save } from "../platform/storage.js";
import { haptic } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce, shake } from "../ui/effects.js";
import { toast } from "./feedback.js";
import { setDraft, setNotes } from "./notebook.js";

/** @param {string} symbol */
export function tapKey(symbol) {
  if (state.noting) return crossOut(symbol);
  const draft = drafts.pressKey(state.draft, state.notes.locked, symbol);
  if (draft === state.draft)
    return refuse(state.notes.locked.includes(symbol) ? t("is-locked") : t("draft-full"));
  change(draft);
}

/** @param {number} index */
export function tapSlot(index) {
  if (state.noting) return lock(index);
  if (state.notes.locked[index]) return refuse(t("is-locked"));
  change(drafts.pressSlot(state.draft, state.notes.locked, index));
}

/**
 * @param {number} from
 * @param {number} to
 */
export function swapSlots(from, to) {
  if (state.notes.locked[to]) return refuse(t("is-locked"));
  change(drafts.swap(state.draft, state.notes.locked, from, to));
}

export function erase() {
  change(drafts.erase(state.draft, state.notes.locked));
}

export function clear() {
  change(drafts.emptyDraft(state.notes.locked));
}

/** @param {string[]} symbols */
export function startFrom(symbols) {
  update({ noting: false });
  change(drafts.draftFrom(symbols, state.notes.locked));
}

export function toggleNoting() {
  haptic("selection");
  update({ noting: !state.noting, draft: { ...state.draft, selected: null } });
  if (state.noting) announce(t("notes-how"));
}

/** @param {string} symbol */
export function crossOut(symbol) {
  haptic("medium");
  setNotes(toggleCrossedOut(state.notes, symbol));
  const name = symbolName(symbol);
  announce(
    state.notes.crossed_out.includes(symbol) ? t("key-crossed-out", { name }) : t("key-restored", { name }),
  );
}

/** @param {number} index */
export function lock(index) {
  const symbol = state.draft.slots[index];
  if (!symbol) return refuse(t("lock-empty"));
  haptic("medium");
  setNotes(toggleLock(state.notes, index, symbol));
  setDraft({ ...state.draft, selected: null });
  announce(slotLabel(index));
}

export function hideTips() {
  save("tips", false);
  update({ tips: false });
}

/** @param {import("../types.js").Game} game */
export const offersHint = (game) => isStuck(game) && state.dismissedHintOffer !== game.id;

export function dismissHintOffer() {
  update({ dismissedHintOffer: state.game?.id });
  save("dismissedHintOffer", state.dismissedHintOffer);
}

/** @param {number} index */
export function slotLabel(index) {
  const symbol = state.draft.slots[index];
  if (!symbol) return t("slot-empty", { spot: index + 1 });
  const values = { spot: index + 1, name: symbolName(symbol) };
  return state.notes.locked[index] ? t("slot-locked", values) : t("slot", values);
}

/** @param {string} reason */
export function refuse(reason) {
  haptic("warning");
  shake(".slots");
  toast(reason);
}

/** @param {drafts.Draft} draft */
function change(draft) {
  const changed = [...draft.slots.keys()].filter((index) => draft.slots[index] !== state.draft.slots[index]);
  const symbols = drafts.completed(draft);
  haptic("selection");
  setDraft(draft);
  update({ toast: null });
  if (changed.length === 0) return;
  announce(symbols ? t("draft-ready", { names: symbolNames(symbols) }) : changed.map(slotLabel).join(". "));
}
