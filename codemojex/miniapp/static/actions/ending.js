/** Actions available after a game: load the review and the stats, and share the result. */

import { t } from "../i18n.js";
import { share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce } from "../ui/effects.js";
import { call, command } from "./feedback.js";
import { askForMessages } from "./messages.js";

/** @import { Game, Review } from "../types.js" */

const REVIEW_REQUESTS = 10; // the server delays each response for a few seconds while the review is pending

export async function loadStats() {
  if (state.stats === "failed") update({ stats: null });
  const stats = await call("GET", "api/stats").catch(() => null);
  update({ stats: stats ?? state.stats ?? "failed" });
}

export async function loadReview() {
  const id = state.game?.id;
  update({ review: "loading" });
  /** @type {Review | "failed" | null} */
  let review = null;
  for (let sent = 0; !review && sent < REVIEW_REQUESTS && state.game?.id === id; sent++) {
    review = await call("POST", `api/games/${id}/review`).then(
      (body) => body.review,
      () => "failed",
    );
  }
  if (state.game?.id !== id) return;
  update({ review: review ?? "failed" });
  if (review) announce(review === "failed" ? t("load-again") : review.lesson);
}

/** @param {Game} game */
export async function shareResult({ id }) {
  await askForMessages("share");
  await command(async () => share(await call("POST", `api/games/${id}/share`)));
}
