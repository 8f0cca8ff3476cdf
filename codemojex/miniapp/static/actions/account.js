/**
 * Notice that the player has deleted their data, and delete what this device keeps too.
 *
 * The page's history entry records that it has served a registered player. Unlike storage, it names nobody, and it
 * survives a reload but not closing the app. A reload therefore starts no game for a forgotten player, while opening
 * the app again does.
 */

import { clear, load, save } from "../platform/storage.js";

/** @import { Session } from "../types.js" */

const REGISTERED = "registered";

/**
 * Delete the stored values, unless they belong to the session's registration.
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

/** Delete the stored values. Reloading drops the rest, including the requests that are waiting for a retry. */
export function forget() {
  clear();
  history.replaceState(REGISTERED, "");
  location.reload();
}
