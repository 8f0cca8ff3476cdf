/** Get permission to message the player before promising a message. Opening the app does not grant it. */

import { canRequestWriteAccess, requestWriteAccess } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { toast } from "./feedback.js";

/** @import { Game } from "../types.js" */

/** @type {Set<string>} */
const askedFor = new Set();

/**
 * Ask for the permission, and return whether the bot has it. If the client cannot ask, offer the chat instead.
 * @param {string} [refusal] Shown if the player declines.
 */
export async function allowMessages(refusal) {
  const allowed = await requestWriteAccess();
  if (allowed) update({});
  else if (!canRequestWriteAccess()) update({ sheet: "start-chat" });
  else if (refusal) toast(refusal);
  return allowed;
}

/**
 * Whether a finished rematch is waiting for the rival. One that ended without a guess is never sent to them.
 * @param {Game} game
 */
export const awaitsRival = ({ rival, ending, guesses }) =>
  Boolean(rival && ending && !ending.duel && guesses.length);

/**
 * Ask for the permission once per launch and occasion, if the client can. Await this outside `command`, because a
 * client may never answer.
 * @param {"share" | "invite" | "compare" | "rematch"} occasion
 */
export async function askForMessages(occasion) {
  if (askedFor.has(occasion) || !canRequestWriteAccess()) return;
  askedFor.add(occasion);
  await allowMessages();
}

/** Ask when the screen shows a result that will arrive as a message. */
export function askBeforePromising() {
  if (state.screen === "ending" && state.game && awaitsRival(state.game)) askForMessages("rematch");
}
