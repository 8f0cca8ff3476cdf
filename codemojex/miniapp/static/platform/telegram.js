/** The Telegram client's features. Each one falls back or does nothing if the client is too old for it. */

import { isFramed, on, parameters, parseObject, send, supports } from "./bridge.js";

/** The signed launch data; empty outside Telegram. */
export const initData = parameters.get("tgWebAppData") ?? "";

const fields = new URLSearchParams(initData);

/** An id for this launch of the app. It omits the signature, so it is safe to store. */
export const launchId = `${fields.get("auth_date")} ${fields.get("start_param")}`;

/** @type {{ allows_write_to_pm?: boolean }} Unverified, so it only skips a prompt. */
const user = parseObject(fields.get("user"));

export const canClose = () => initData !== "";

export const close = () => send("close", {});

/** @param {() => void} listener */
export const onBack = (listener) => on("back_button_pressed", listener);

export const hasBackButton = () => supports("6.1");

/** @type {boolean | undefined} Unknown at first, because the client keeps its button when the page reloads. */
let backVisible;

/** @param {boolean} visible */
export function showBack(visible) {
  if (hasBackButton() && visible !== backVisible) send("setup_back_button", { is_visible: visible });
  backVisible = visible;
}

/** @param {"selection" | "light" | "medium" | "success" | "warning" | "error"} kind */
export function haptic(kind) {
  if (!supports("6.1")) return;
  /** @type {object} */
  let feedback = { type: "notification", notification_type: kind };
  if (kind === "selection") feedback = { type: "selection_change" };
  if (kind === "light" || kind === "medium") feedback = { type: "impact", impact_style: kind };
  send("trigger_haptic_feedback", feedback);
}

/** The link to share if the prepared message fails. Empty unless the client has yet to answer. */
let fallbackLink = "";

on("prepared_message_sent", () => {
  fallbackLink = "";
});
on("prepared_message_failed", ({ error }) => {
  // Telegram for macOS names no error when the player closes the dialog.
  if (fallbackLink && error && error !== "USER_DECLINED") openLink(fallbackLink);
  fallbackLink = "";
});

/**
 * Open Telegram's chat picker, with a prepared message if that works and with a link otherwise.
 * @param {{ text: string, link: string, prepared_id?: string | null }} message
 */
export function share({ text, link, prepared_id: id }) {
  // Avoid URLSearchParams: it encodes a space as "+", which Telegram for iOS displays literally.
  const url = `https://t.me/share/url?url=${encodeURIComponent(link)}&text=${encodeURIComponent(text)}`;
  // A client that ignored the previous message may ignore this one too.
  fallbackLink = id && supports("8.0") && !fallbackLink ? url : "";
  if (fallbackLink) send("send_prepared_message", { id });
  else openLink(url);
}

/** @param {string} link A link to the chat with the bot. */
export function switchToChat(link) {
  if (openLink(link)) close(); // newer clients keep the app open on top of the chat
}

/**
 * Open a t.me link. Return false if the page had to navigate to it, because the client cannot be asked.
 * @param {string} url
 */
function openLink(url) {
  const { pathname, search } = new URL(url);
  const canAsk = isFramed || supports("6.1");
  if (canAsk) send("open_tg_link", { path_full: pathname + search });
  else location.href = url;
  return canAsk;
}

export const hasWriteAccess = () => user.allows_write_to_pm === true;

export const canRequestWriteAccess = () => supports("6.9");

/**
 * Ask for permission to message the player, unless the bot has it, and return whether it has it now.
 *
 * A client may never answer. The promise then stays pending, and a later call asks again.
 */
export async function requestWriteAccess() {
  if (!hasWriteAccess() && canRequestWriteAccess()) {
    const { status } = await new Promise((resolve) => {
      on("write_access_requested", resolve);
      send("request_write_access");
    });
    user.allows_write_to_pm = status === "allowed";
  }
  return hasWriteAccess();
}
