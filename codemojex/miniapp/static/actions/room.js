/** Actions that create, join and leave a friends' room, and start its games. */

import { t } from "../i18n.js";
import { findRoomCode } from "../logic/room-code.js";
import { save } from "../platform/storage.js";
import { share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { call, command, toast, unlessDone } from "./feedback.js";
import { enter } from "./games.js";
import { confirmLeavingRace } from "./leaving.js";
import { askForMessages } from "./messages.js";
import { connect, forgetRace, setRoom } from "./sync.js";

/** @import { Room } from "../types.js" */

export function showRoom() {
  if (state.problem) connect();
  update({
    screen: "room",
    sheet: null,
    problem: null,
    toast: null,
    celebrating: false,
    options: { level: state.session?.level },
  });
}

export const createRoom = () => command(async () => setRoom((await call("PUT", "api/room")).room));

/**
 * Join a room, and its game if one is in progress.
 * @param {string} code
 */
export const enterRoom = (code) => confirmLeavingRace((query) => requestEntry(code, query));

/**
 * @param {string} code
 * @param {string} query
 */
async function requestEntry(code, query) {
  /** @type {{ room: Room }} */
  const { room } = await call("POST", `api/rooms/${encodeURIComponent(code)}/members${query}`);
  forgetRace();
  setRoom(room);
  if (room.game_id === null) showRoom();
  else await enter("GET", `api/games/${room.game_id}`);
}

/** @param {string} typed Text that holds a room code or an invitation link. */
export function joinRoom(typed) {
  const code = findRoomCode(typed);
  if (!code) return toast(t("room-code-needed"));
  command(() => enterRoom(code));
}

/** @param {string | undefined} level */
export function startRace(level) {
  const hasStarted = () => Boolean(state.room?.game_id);
  return command(() => enter("POST", "api/room/games", { level }).catch(unlessDone(hasStarted)));
}

/** @param {number} id A race whose result the next race's board need not repeat. */
export function markRaceSeen(id) {
  if (id <= state.seenRace) return;
  save("seenRace", id);
  update({ seenRace: id });
}

/** Record that the player can see a race's ending. Call this after each update. */
export function trackSeenRace() {
  const { game, problem, screen, sheet } = state;
  if (screen === "ending" && game?.kind === "room" && !problem && !sheet && !document.hidden)
    markRaceSeen(game.id);
}

/** @param {Room} room */
export async function invite({ link }) {
  await askForMessages("invite");
  share({ link, text: t("room-invitation") });
}

export function leaveRoom() {
  return command(async () => {
    await call("DELETE", "api/room").catch(unlessDone(() => state.room === null));
    setRoom(null);
    forgetRace();
    update({ sheet: null });
    await enter("POST", "api/games", {});
  });
}
