/** Actions that create, join and leave a friends' room, and start its games. */

import { t } from "../i18n.js";
import { findRoomCode } from "../logic/room-code.js";
import { share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { call, command, toast } from "./feedback.js";
import { enter } from "./games.js";
import { askForMessages } from "./messages.js";
import { connect, setRoom } from "./sync.js";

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
export async function enterRoom(code) {
  /** @type {{ room: Room }} */
  const { room } = await call("POST", `api/rooms/${encodeURIComponent(code)}/members`);
  setRoom(room);
  if (room.game_id === null) showRoom();
  else await enter("GET", `api/games/${room.game_id}`);
}

/** @param {string} typed Text that holds a room code or an invitation link. */
export function joinRoom(typed) {
  const code = findRoomCode(typed);
  if (!code) return toast(t("room-code-needed"));
  forgetRace();
  command(() => enterRoom(code));
}

/** @param {string | undefined} level */
export const startRace = (level) => command(() => enter("POST", "api/room/games", { level }));

/** @param {Room} room */
export async function invite({ link }) {
  await askForMessages("invite");
  share({ link, text: t("room-invitation") });
}

export function leaveRoom() {
  return command(async () => {
    forgetRace();
    await call("DELETE", "api/room");
    setRoom(null);
    update({ sheet: null });
    await enter("POST", "api/games", {});
  });
}

/** Stop following the room's game before leaving the room, because a former member may not see it. */
function forgetRace() {
  if (state.game?.kind !== "room") return;
  update({ game: null, screen: "room" });
  connect();
}
