/** Version-checked wrappers for Telegram's WebApp API. The game works even if Telegram's script never loads. */

/** @typedef {Window["Telegram"]["WebApp"]} WebApp */

/** @type {WebApp | undefined} */
let app = window.Telegram?.WebApp;
const fragment = new URLSearchParams(location.hash.slice(1));

/** The signed launch data; empty outside Telegram. */
export const initData = app?.initData || fragment.get("tgWebAppData") || "";

const fields = new URLSearchParams(initData);

/** An id for this launch of the app. It omits the signature, so it is safe to store. */
export const launchId = `${fields.get("auth_date")} ${fields.get("start_param")}`;

/** @type {{ language_code?: string, allows_write_to_pm?: boolean }} Unverified, so it only selects a language and skips a prompt. */
const user = parseObject(fields.get("user"));

export const clientLanguage = (user.language_code ?? navigator.language).slice(0, 2).toLowerCase();

/**
 * Return the WebApp API if the client supports at least the given version.
 * @param {string} version
 */
function since(version) {
  return initData && app?.isVersionAtLeast(version) ? app : undefined;
}

/** @param {string | null} json */
function parseObject(json) {
  try {
    return Object(JSON.parse(json ?? "{}"));
  } catch {
    return {};
  }
}

/** @param {() => void} listener Runs once Telegram's script has loaded, which may be never. */
export function onScriptLoad(listener) {
  if (app) return listener();
  document.querySelector("#telegram-script")?.addEventListener("load", () => {
    app = window.Telegram?.WebApp;
    listener();
  });
}

export function ready() {
  app?.ready();
  app?.expand();
  since("7.7")?.disableVerticalSwipes();
}

export const canClose = () => since("6.0") !== undefined;

export function close() {
  app?.close();
}

/** @returns {WebApp["themeParams"]} */
export function themeParams() {
  return app?.themeParams ?? parseObject(fragment.get("tgWebAppThemeParams"));
}

/** Paint Telegram's frame in the page's background colour. */
export function matchFrame() {
  since("6.1")?.setHeaderColor("bg_color");
  since("6.1")?.setBackgroundColor("bg_color");
  since("7.10")?.setBottomBarColor("bg_color");
}

/** Return the stable viewport height, and the safe area insets of the device and Telegram combined. */
export function viewport() {
  /** @param {"top" | "right" | "bottom" | "left"} side */
  const inset = (side) => (app?.safeAreaInset?.[side] ?? 0) + (app?.contentSafeAreaInset?.[side] ?? 0);
  return {
    height: since("6.0")?.viewportStableHeight,
    insets: { top: inset("top"), right: inset("right"), bottom: inset("bottom"), left: inset("left") },
  };
}

/** @param {() => void} listener */
export function onAppearanceChange(listener) {
  app?.onEvent("themeChanged", listener);
  app?.onEvent("viewportChanged", listener);
  app?.onEvent("safeAreaChanged", listener);
  app?.onEvent("contentSafeAreaChanged", listener);
}

/** @param {() => void} listener Runs when the player returns to a minimized app. */
export function onActivated(listener) {
  app?.onEvent("activated", listener);
}

/** @param {() => void} listener */
export function onBack(listener) {
  since("6.1")?.BackButton.onClick(listener);
}

export const hasBackButton = () => Boolean(since("6.1"));

let backVisible = false;

/** @param {boolean} visible */
export function showBack(visible) {
  const button = since("6.1")?.BackButton;
  if (!button || visible === backVisible) return;
  button[visible ? "show" : "hide"]();
  backVisible = visible;
}

/** @param {"selection" | "light" | "medium" | "success" | "warning" | "error"} kind */
export function haptic(kind) {
  const feedback = since("6.1")?.HapticFeedback;
  if (kind === "selection") feedback?.selectionChanged();
  else if (kind === "light" || kind === "medium") feedback?.impactOccurred(kind);
  else feedback?.notificationOccurred(kind);
}

/**
 * Open Telegram's chat picker, with a prepared message if the client supports that and with a link otherwise.
 * @param {{ text: string, link: string, prepared_id?: string | null }} message
 */
export function share({ text, link, prepared_id: preparedId }) {
  const sharing = since("8.0");
  if (preparedId && sharing) {
    try {
      sharing.shareMessage(preparedId, () => {});
      return;
    } catch {
      // Telegram's script throws if the client never answered an earlier call. Fall back to sharing a link.
    }
  }
  // Avoid URLSearchParams: it encodes a space as "+", which Telegram for iOS displays literally.
  const url = `https://t.me/share/url?url=${encodeURIComponent(link)}&text=${encodeURIComponent(text)}`;
  openLink(url);
}

/** @param {string} link A link to the chat with the bot. */
export function switchToChat(link) {
  openLink(link);
  close(); // newer clients keep the app open on top of the chat
}

/** @param {string} url A t.me link. */
function openLink(url) {
  if (app) app.openTelegramLink(url);
  else window.open(url, "_blank", "noopener");
}

/**
 * Ask for permission to message the player, unless the bot already has permission.
 * @returns {Promise<boolean>}
 */
export async function requestWriteAccess() {
  const asking = since("6.9");
  if (!user.allows_write_to_pm && asking) {
    user.allows_write_to_pm = await new Promise((resolve) => asking.requestWriteAccess(resolve)).catch(
      () => false,
    );
  }
  return Boolean(user.allows_write_to_pm);
}
