/** Detect when the player returns to the app or the network reconnects. */

import { on } from "./bridge.js";

/** @type {Set<() => void>} */
const listeners = new Set();

function resume() {
  if (!document.hidden) for (const listener of [...listeners]) listener();
}

document.addEventListener("visibilitychange", resume);
window.addEventListener("online", resume);
on("visibility_changed", (data) => data.is_visible && resume());

/**
 * @param {() => void} listener
 * @returns {() => void} Removes the listener.
 */
export function onResume(listener) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}
