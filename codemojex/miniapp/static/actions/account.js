/**
 * Detect that the player has deleted their data, and clear this device's local storage too.
 *
 * The page's browser history entry records that the player was registered. Unlike local storage, that entry does not
 * identify the player, so it can be kept. It survives a reload, but not closing the app. After a player's data is
 * deleted, a reload therefore does not start a new game (which would register them again), but reopening the app does.
 */

import { clear, load, save } from "../platform/storage.js";

/** @import { Session } from "../types.js" */

const REGISTERED = "registered";

/**
 * Clear local storage if the player is not registered, or if it dates from an earlier registration.
 * @param {Session} session
 */
export function adoptSession({ registered_at: registeredAt }) {
  if (!registeredAt || load("registeredAt", registeredAt) !== registeredAt) clear();
  if (!registeredAt) return;
  save("registeredAt", registeredAt);
  history.replaceState(REGISTERED, "");
}

/**
 * Return whether the player's data was deleted while this page was open.
 * @param {Session} session
 */
export function wasForgotten(session) {
  return !session.registered_at && history.state === REGISTERED;
}

/**
 * Clear local storage and reload the page, which discards in-memory state such as requests waiting for a retry.
 */
export function forget() {
  clear();
  history.replaceState(REGISTERED, "");
  location.reload();
}
