/** Ask the player before a challenge, a rematch or another room takes them out of a race. */

import { ApiError } from "../net/api.js";
import { state, update } from "../state.js";
import { call, command } from "./feedback.js";
import { open } from "./sync.js";

/**
 * Run an action. If the server answers that it would abandon a race, open a sheet that runs it again once confirmed.
 * @template T
 * @param {(query: string) => Promise<T>} run Appends `query` to the path of its request.
 * @param {string} query
 * @returns {Promise<T | null>} Null if the player is being asked.
 */
export async function confirmLeavingRace(run, query = "") {
  try {
    return await run(query);
  } catch (error) {
    if (!(error instanceof ApiError) || error.reason !== "leaves_race") throw error;
    // After a link has opened the app, there is no screen yet for a player who decides to stay.
    if (state.screen === "loading") open((await call("GET", `api/games/${error.gameId}`)).game);
    const confirm = () =>
      command(() => {
        update({ sheet: null });
        return confirmLeavingRace(run, `?leave_race=${error.gameId}`);
      });
    update({ sheet: "leave-race", raceQuestion: { text: error.message, confirm } });
    return null;
  }
}
