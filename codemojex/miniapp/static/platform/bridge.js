/**
 * Exchange events with the Telegram client.
 *
 * This replaces Telegram's own script, whose host is blocked in some countries. transport.js connects it to the client.
 */

/** @typedef {(data: Record<string, any>) => void} Listener */

/** The launch parameters. They stay in the URL's fragment, so they survive a reload without being stored. */
export const parameters = new URLSearchParams(location.hash.slice(1));

export const isFramed = parent !== window;

const version = parameters.get("tgWebAppVersion") || "6.0";

/** @type {Map<string, Listener>} */
const listeners = new Map();

/** @param {string} oldest A version of the Mini Apps API, such as "7.10". */
export const supports = (oldest) => version.localeCompare(oldest, "en", { numeric: true }) >= 0;

/**
 * Send a request to the client.
 * @param {string} name The event's name, without `web_app_`.
 * @param {object} [data]
 */
export const send = (name, data) => postToTelegram(`web_app_${name}`, data);

/**
 * Set the listener for one of the client's events, replacing any earlier one.
 * @param {string} type
 * @param {Listener} listener
 */
export const on = (type, listener) => void listeners.set(type, listener);

/** @param {string | null} json Anything but a JSON object gives an object without useful properties. */
export function parseObject(json) {
  try {
    return Object(JSON.parse(json ?? ""));
  } catch {
    return {};
  }
}

window.onTelegramEvent = (type, data) => listeners.get(type)?.(Object(data));

/** The events that follow a click on the client's own button or dialog, which has taken the keyboard from the page. */
const CLIENT_CLICKS = [
  "back_button_pressed",
  "write_access_requested",
  "prepared_message_sent",
  "prepared_message_failed",
];

if (isFramed) {
  // A client need not focus its frame. If the browser refuses this request, the player's first click gives the focus.
  window.focus();
  addEventListener("message", ({ source, data }) => {
    if (source !== parent) return;
    const { eventType, eventData } = parseObject(data);
    if (CLIENT_CLICKS.includes(eventType)) window.focus();
    onTelegramEvent(eventType, eventData);
  });
  on("reload_iframe", () => {
    postToTelegram("iframe_will_reload");
    location.reload();
  });
  postToTelegram("iframe_ready", { reload_supported: true });
}
