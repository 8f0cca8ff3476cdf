/** Save the draft in local storage, and save the notes to the server in the background. */

import { draftFrom } from "../logic/draft.js";
import { fitNotes, withHints } from "../logic/notes.js";
import { ApiError, request } from "../net/api.js";
import { retry } from "../net/retry.js";
import { load, save } from "../platform/storage.js";
import { state, update } from "../state.js";

/** @import { Draft, Slots } from "../logic/draft.js" */
/** @import { Game, Notes } from "../types.js" */

const SAVE_DELAY_MS = 500;

/** @type {Map<number, Notes>} Notes that the server has not confirmed, by game. */
const unsaved = new Map();
/** @type {Map<number, Notes>} Notes edited on this device, which may be newer than those in a snapshot. */
const edited = new Map();
let saving = false;

/**
 * Load the draft and notes of a game that is being opened.
 * @param {Game} game
 */
export function openNotebook(game) {
  const stored = load("draft", { gameId: 0, slots: /** @type {Slots} */ ([]) });
  const notes = withHints(fitNotes(edited.get(game.id) ?? game.notes, game), game, 0);
  const slots = stored.gameId === game.id ? stored.slots : [];
  const known = slots.map((symbol) => (symbol && game.keys.includes(symbol) ? symbol : null));
  update({ notes, draft: draftFrom(known, notes.locked), noting: false });
}

/**
 * Lock the emojis that hints have revealed, so that the next guesses start with them in place.
 * @param {Game} game
 * @param {number} firstIndex The index of the first new hint.
 */
export function lockHints(game, firstIndex) {
  const notes = withHints(state.notes, game, firstIndex);
  update({ notes });
  edited.set(game.id, notes);
  setDraft(draftFrom(state.draft.slots, notes.locked));
}

/** @param {Draft} draft */
export function setDraft(draft) {
  update({ draft });
  save("draft", { gameId: state.game?.id, slots: draft.slots });
}

/** @param {Notes} notes */
export function setNotes(notes) {
  if (!state.game) return;
  update({ notes });
  edited.set(state.game.id, notes);
  unsaved.set(state.game.id, notes);
  save("notes", [...unsaved]);
  setTimeout(saveNotes, SAVE_DELAY_MS);
}

/** Save the notes that were still unsaved when the page was last closed. */
export function resumeSavingNotes() {
  for (const [gameId, notes] of load("notes", /** @type {[number, Notes][]} */ ([]))) {
    edited.set(gameId, notes);
    unsaved.set(gameId, notes);
  }
  saveNotes();
}

/** Send one request at a time, so that older notes cannot overwrite newer ones. */
async function saveNotes() {
  if (saving) return;
  saving = true;
  while (unsaved.size > 0) {
    for (const [gameId, notes] of [...unsaved]) {
      await retry(() => request("PUT", `api/games/${gameId}/notes`, notes)).catch((error) => {
        // A refusal means that the player has lost access to the game, so its notes no longer matter.
        if (!(error instanceof ApiError)) throw error;
      });
      if (unsaved.get(gameId) === notes) unsaved.delete(gameId);
      save("notes", [...unsaved]);
    }
  }
  saving = false;
}
