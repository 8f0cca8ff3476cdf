/** Track which rivalry updates the player has seen. */

import { save } from "../platform/storage.js";
import { state, update } from "../state.js";

/** Return a rivalry in which it is the player's turn, or else one whose latest result they have not seen. */
export function rivalNews() {
  const rivals = state.session?.rivals ?? [];
  return (
    rivals.find(({ turn }) => turn === "yours") ??
    rivals.find(({ challenger, game_id: id }) => challenger && !state.seenDuels.includes(id))
  );
}

export function showRivals() {
  const seenDuels = state.session?.rivals.map(({ game_id: id }) => id) ?? [];
  save("seenDuels", seenDuels);
  update({ seenDuels, sheet: "rivals", toast: null });
}
