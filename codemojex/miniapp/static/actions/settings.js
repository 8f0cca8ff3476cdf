/** Load and change the player's settings and their daily reminder. */

import { t } from "../i18n.js";
import { state, update } from "../state.js";
import { call, enqueue } from "./feedback.js";
import { applyLanguage } from "./launch.js";
import { allowMessages } from "./messages.js";

/** @import { Reminder, Session } from "../types.js" */

export async function loadSettings() {
  if (state.settings === "failed") update({ settings: null });
  const shown = state.settings;
  const settings = await call("GET", "api/settings").catch(() => shown ?? "failed");
  // The response to a change that the player has made meanwhile is newer.
  if (!shown || state.settings === shown) update({ settings });
}

/**
 * @param {string} name
 * @param {string} value
 */
export function changeSetting(name, value) {
  return enqueue(async () => {
    update({ settings: await call("PUT", "api/settings", { values: { [name]: value } }) });
    /** @type {Session} */
    const session = await call("GET", "api/session");
    if (state.session) update({ session: { ...state.session, checks_drafts: session.checks_drafts } });
    if (name !== "language") return;
    await applyLanguage(session.language);
    // The server wrote it, and the settings' labels, in the previous language.
    update({ review: null });
    await loadSettings();
  });
}

/**
 * @param {boolean} enabled
 * @param {string} [time] HH:MM in the device's time zone, or "usual".
 */
export async function setReminder(enabled, time) {
  // Request the permission outside `enqueue`, or the page would stay busy if the Telegram client never answered.
  if (enabled && !(await allowMessages(t("reminder-needs-access")))) return;
  await enqueue(async () => {
    const zone = enabled && { time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
    /** @type {Reminder} */
    const reminder = await call("PUT", "api/reminder", { enabled, time, ...zone });
    const { settings } = state;
    update({ reminder: reminder.enabled });
    if (settings && settings !== "failed") update({ settings: { ...settings, reminder } });
  });
}
