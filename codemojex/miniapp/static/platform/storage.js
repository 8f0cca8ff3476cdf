/**
 * Per-player `localStorage`.
 *
 * Telegram Web runs the page in an iframe, so storage may be blocked. The game works without it.
 */

let prefix = "codemojex";

/** @type {Map<string, any>} The values that storage has refused. */
const unstored = new Map();

/** @param {number} playerId */
export function selectPlayer(playerId) {
  prefix = `codemojex:${playerId}`;
}

/**
 * @template T
 * @param {string} name
 * @param {T} fallback
 * @returns {T}
 */
export function load(name, fallback) {
  if (unstored.has(name)) return unstored.get(name) ?? fallback;
  try {
    return JSON.parse(localStorage.getItem(`${prefix}:${name}`) ?? "null") ?? fallback;
  } catch {
    return fallback;
  }
}

/**
 * @param {string} name
 * @param {unknown} value
 */
export function save(name, value) {
  try {
    localStorage.setItem(`${prefix}:${name}`, JSON.stringify(value));
    unstored.delete(name);
  } catch {
    // Storage is blocked or full, so the value lasts only until the page is closed.
    unstored.set(name, value);
  }
}

/** Delete all of the player's values. */
export function clear() {
  unstored.clear();
  try {
    for (const key of Object.keys(localStorage)) {
      if (key.startsWith(`${prefix}:`)) localStorage.removeItem(key);
    }
  } catch {
    // Storage is blocked, so nothing was stored.
  }
}
