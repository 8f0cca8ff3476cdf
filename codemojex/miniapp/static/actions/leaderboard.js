/** Load the leaderboard, and show or hide the player's name on it. */

import { state, update } from "../state.js";
import { call, command } from "./feedback.js";

/** @param {string} period */
export async function loadLeaderboard(period = state.period) {
  if (period !== state.period || state.leaderboard === "failed") update({ period, leaderboard: null });
  const leaderboard = await call("GET", `api/leaderboard?period=${period}`).catch(() => "failed");
  if (period === state.period) update({ leaderboard });
}

/** @param {boolean} named */
export function setNamed(named) {
  return command(async () => {
    await call("PUT", "api/settings", { named });
    await loadLeaderboard();
  });
}
