/**
 * Save each game's draft in local storage, and keep the notes in sync with the server.
 *
 * The app can be open on several devices, so the page sends and adopts notes emoji by emoji.
 */

import { draftFrom } from "../logic/draft.js";
import { changedSymbols, fitNotes, mergeNotes, withHints } from "../logic/notes.js";
import { ApiError, request } from "../net/api.js";
import { retry } from "../net/retry.js";
import { load, save } from "../platform/storage.js";
import { state, update } from "../state.js";

/** @import { Draft, Slots } from "../logic/draft.js" */
/** @import { Game, Notes } from "../types.js" */
/** @typedef {{ gameId: number | undefined, slots: Slots }} StoredDraft */
/** @typedef {[gameId: number, notes: Notes, symbols: string[]]} Edit New notes, and the emojis whose note changed. */

const SAVE_DELAY_MS = 500;
const MAX_FLUSH_MS = 3000;
const MAX_DRAFTS = 10;

/** @type {Map<number, Edit>} The edits that the server has not confirmed, by game. */
const unsaved = new Map();
/** The open game's notes on the server, as far as the page knows. */
let saved = state.notes;
/** @type {Promise<void> | null} */
let saving = null;

/**
 * Load the draft and notes of a game that is being opened.
 * @param {Game} game
 */
export function openNotebook(game) {
  saved = game.notes;
  const notes = withHints(fitNotes(withUnsaved(saved, game), game), game, 0);
  const slots = loadDrafts().find(({ gameId }) => gameId === game.id)?.slots ?? [];
  const known = slots.map((symbol) => (symbol && game.keys.includes(symbol) ? symbol : null));
  update({ notes, draft: draftFrom(known, notes.locked), noting: false });
}

/**
 * Lock the emojis that hints have revealed, so that the next guesses start with them in place.
 * @param {Game} game
 * @param {number} firstIndex The index of the first new hint.
 */
export function lockHints(game, firstIndex) {
  showNotes(withHints(state.notes, game, firstIndex));
}

/**
 * Adopt the notes that were changed on another device.
 * @param {Game} game A snapshot from the event stream. Unlike responses, those arrive in order.
 */
export function receiveNotes(game) {
  if (game.id !== state.game?.id) return;
  const symbols = changedSymbols(saved, game.notes);
  saved = game.notes;
  const notes = withUnsaved(mergeNotes(state.notes, saved, symbols), game);
  if (changedSymbols(state.notes, notes).length > 0) showNotes(notes);
}

/** @param {Notes} notes */
function showNotes(notes) {
  update({ notes });
  setDraft(draftFrom(state.draft.slots, notes.locked));
}

/**
 * @param {Notes} notes
 * @param {Game} game
 */
function withUnsaved(notes, { id }) {
  const edit = unsaved.get(id);
  return edit ? mergeNotes(notes, edit[1], edit[2]) : notes;
}

/** @param {Draft} draft */
export function setDraft(draft) {
  update({ draft });
  const gameId = state.game?.id;
  const earlier = loadDrafts().filter((each) => each.gameId !== gameId);
  save("draft", { gameId, slots: draft.slots, earlier: earlier.slice(0, MAX_DRAFTS - 1) });
}

/** Return the stored drafts, newest first. */
function loadDrafts() {
  /** @type {StoredDraft & { earlier?: StoredDraft[] }} A draft that version 0.11.0 stored has no `earlier`. */
  const { earlier = [], ...newest } = load("draft", { gameId: 0, slots: [] });
  return [newest, ...earlier];
}

/** @param {Notes} notes */
export function setNotes(notes) {
  if (!state.game) return;
  const { id } = state.game;
  const symbols = new Set([...(unsaved.get(id)?.[2] ?? []), ...changedSymbols(state.notes, notes)]);
  update({ notes });
  unsaved.set(id, [id, notes, [...symbols]]);
  save("notes", [...unsaved.values()]);
  setTimeout(saveNotes, SAVE_DELAY_MS);
}

/** Save the notes that were still unsaved when the page was last closed or lost its access. */
export function resumeSavingNotes() {
  for (const [gameId, notes, symbols] of load("notes", /** @type {Edit[]} */ ([]))) {
    // An edit that version 0.11.0 left in storage has no list of emojis.
    unsaved.set(gameId, [gameId, notes, symbols ?? changedSymbols({ crossed_out: [], locked: [] }, notes)]);
  }
  saveNotes();
}

/** Save the notes now. This gives up waiting after a few seconds, although the requests are still retried. */
export function flushNotes() {
  return Promise.race([saveNotes(), new Promise((resolve) => setTimeout(resolve, MAX_FLUSH_MS))]);
}

/** Send one request at a time, so that older notes cannot overwrite newer ones. */
function saveNotes() {
  saving ??= sendEdits().finally(() => {
    saving = null;
  });
  return saving;
}

async function sendEdits() {
  while (unsaved.size > 0) {
    for (const edit of [...unsaved.values()]) {
      const [gameId, notes, symbols] = edit;
      const path = `api/games/${gameId}/notes?only=${encodeURIComponent(symbols.join())}`;
      try {
        await retry(() => request("PUT", path, notes));
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.unidentified) return; // the edits stay in local storage
        // Any other refusal means that the player has lost access to the game, so its notes no longer matter.
      }
      if (gameId === state.game?.id) saved = mergeNotes(saved, notes, symbols);
      if (unsaved.get(gameId) === edit) unsaved.delete(gameId);
      save("notes", [...unsaved.values()]);
    }
  }
}
