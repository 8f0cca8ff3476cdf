/** Start, switch and end games. */

import { isolate, t } from "../i18n.js";
import { ApiError } from "../net/api.js";
import { haptic } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { call, command, isMaintenance, toast, unlessDone } from "./feedback.js";
import { confirmLeavingRace } from "./leaving.js";
import { flushNotes } from "./notebook.js";
import { open, receive, refreshSession, setCurrentGame } from "./sync.js";

/** @import { GameOptions } from "../state.js" */
/** @import { Game } from "../types.js" */

/**
 * Send a request, and open the game in its response.
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<{ game: Game | null, status?: string, left_out?: string }>}
 */
export async function enter(method, path, body) {
  const response = await call(method, path, body);
  if (response.game) {
    open(response.game);
    // Starting a solo game changes only the session's current game, so the session need not be fetched again.
    const solo = path === "api/games" && response.game.kind === "solo";
    if (solo && !state.session?.learning) setCurrentGame(response.game);
    else refreshSession(false);
  }
  if (response.status === "still_playing") toast(t("finish-first"));
  if (response.left_out) toast(response.left_out);
  return response;
}

/** Resume the player's solo game, or start one at their last level. A member of a room stays in it. */
export const play = () => command(() => enter("POST", "api/games", { solo: true }));

/** Do the same after the daily, whose players have outgrown the first level. */
export function playAnother() {
  const level = state.session?.level === "first" ? "easy" : undefined;
  return command(() => enter("POST", "api/games", { solo: true, level }));
}

export const playDaily = () => command(() => enter("POST", "api/daily"));

export const playInGroup = () => command(() => enter("POST", "api/games", { group: true }));

/** @param {number} id */
export const resume = (id) => command(() => enter("GET", `api/games/${id}`));

export function chooseLevel() {
  const { game, session } = state;
  const current = game && game.kind !== "daily" ? game : session;
  update({ sheet: "levels", options: { level: current?.level, mode: current?.mode, theme: current?.theme } });
}

/**
 * Start a game with the chosen options. If a solo game is already open, ask whether to give it up.
 * @param {GameOptions} options
 */
export function playWith(options) {
  const group = state.screen === "group" || (state.screen !== "room" && state.game?.kind === "group");
  const isRace = state.room !== null && (state.screen === "room" || state.game?.kind === "room");
  return command(async () => {
    update({ options });
    if (isRace && !group) await call("PUT", "api/room"); // after a solo game, this returns the player to the room
    const { game } = await enter("POST", "api/games", { ...options, group, solo: !group && !isRace });
    const { level, mode, theme } = options;
    if (!game || (game.level === level && game.mode === mode && game.theme === theme)) return;
    if (game.kind === "solo" || game.kind === "challenge") update({ sheet: "replace" });
    else toast(t("finish-first"));
  });
}

export function replaceGame() {
  return command(async () => {
    await call("POST", `api/games/${state.game?.id}/give-up`);
    await enter("POST", "api/games", { ...state.options, solo: true });
  });
}

/**
 * Play the code that the rival has sent. If there is none, play a new code, which is then sent to the rival.
 * @param {number} id The id of a game against the rival.
 * @param {string} name
 */
export function rematch(id, name) {
  return command(() =>
    confirmLeavingRace(async (query) => {
      const { status } = await enter("POST", `api/games/${id}/rematch${query}`);
      if (status === "pending") toast(t("rematch-pending", { name: isolate(name) }));
    }),
  );
}

/** @param {Game} game */
export function giveUp({ id }) {
  const isDone = () => Boolean(state.game?.ending || state.game?.vote?.voted);
  return command(async () => {
    update({ sheet: null });
    const response = await call("POST", `api/games/${id}/give-up`).catch(unlessDone(isDone));
    if (response) receive(response.game);
  });
}

/**
 * Take the next hint. `receive` shows it, whether the response or the event stream brings it first.
 * @param {Game} game
 */
export function takeHint({ id, hints }) {
  const isDone = () => (state.game?.hints.length ?? 0) > hints.length;
  return command(async () => {
    update({ sheet: null });
    await flushNotes(); // the server avoids the spots that the player has locked
    const response = await call("PUT", `api/games/${id}/hints/${hints.length + 1}`)
      .catch(unlessDone(isDone))
      .catch(reportUnconfirmedHint);
    if (response) receive(response.game);
  });
}

/**
 * Do not advise trying again if the hint may have been given, because the player could then spend the next one too.
 * @param {unknown} error Thrown again if the server has refused the hint.
 */
function reportUnconfirmedHint(error) {
  if (!(error instanceof ApiError && error.transient) || error.limited || isMaintenance(error)) throw error;
  haptic("warning");
  toast(t("hint-unconfirmed"));
}
