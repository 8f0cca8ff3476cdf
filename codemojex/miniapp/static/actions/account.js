/**
 * Detect that the player has deleted their data, and clear this device's local storage too.
 *
 * The page's history entry records that it has served a registered player. Unlike storage, that entry does not identify
 * the player. It survives a reload, but not closing the app. So after a player's data is deleted, a reload does not
 * start a new game, but reopening the app does.
 */

import { clear, load, save } from "../platform/storage.js";

/** @import { Session } from "../types.js" */

const REGISTERED = "registered";

/**
 * Clear local storage unless it was written since the player last registered.
 * @param {Session} session
 */
export function adoptSession({ registered_at: registeredAt }) {
  if (!registeredAt || load("registeredAt", registeredAt) !== registeredAt) clear();
  if (!registeredAt) return;
  save("registeredAt", registeredAt);
  history.replaceState(REGISTERED, "");
}

/**
 * Return whether the player was forgotten while this page was open.
 * @param {Session} session
 */
export function wasForgotten(session) {
  return !session.registered_at && history.state === REGISTERED;
}

/**
 * Delete the stored values. The reload discards in-memory state, including requests that are waiting for a retry.
 */
export function forget() {
  clear();
  history.replaceState(REGISTERED, "");
  location.reload();
}
