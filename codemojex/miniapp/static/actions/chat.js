/** Leave the app for the chat with the bot. This needs no request to the game's server. */

import { t } from "../i18n.js";
import { switchToChat } from "../platform/telegram.js";
import { state } from "../state.js";

/** @param {string} [payload] What the bot receives with `/start`. */
export function openChat(payload) {
  switchToChat(document.body.dataset.chatLink + (payload ? `?start=${payload}` : ""));
}

/** Whether the screen shows a group's game or lobby, or has failed to. */
export function isInGroup() {
  if (state.screen === "loading") return launchTarget.isGroup;
  return state.screen === "group" || (state.screen !== "room" && state.game?.kind === "group");
}

/**
 * Return the label and the handler of a button that continues in the chat. No link can lead to a group, so the
 * button offers a solo game there.
 * @returns {[string, () => void]}
 */
export function playInChat() {
  if (isInGroup()) return [t("play-solo-in-chat"), () => openChat("new")];
  return [t("play-in-chat"), () => openChat(currentPayload())];
}

function currentPayload() {
  const { game, problem, room, screen } = state;
  if (problem?.kind === "link" || problem?.kind === "gone") return "play"; // the chat would refuse it too
  if (screen === "loading") return launchTarget.payload;
  if (screen === "room" && room) return `r_${room.code}`;
  return game ? `game_${game.id}` : "play";
}
