/** Actions available after a game: load the review and the stats, share the result and set the daily reminder. */

import { t } from "../i18n.js";
import { requestWriteAccess, share } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce } from "../ui/effects.js";
import { call, command, toast } from "./feedback.js";

/** @import { Game, Review } from "../types.js" */

const REVIEW_REQUESTS = 10; // the server delays each response for a few seconds while the review is pending

export async function loadStats() {
  if (state.stats === "failed") update({ stats: null });
  update({ stats: await call("GET", "api/stats").catch(() => state.stats ?? "failed") });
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
export function shareResult({ id }) {
  return command(async () => share(await call("POST", `api/games/${id}/share`)));
}

/** @param {boolean} enabled */
export async function setReminder(enabled) {
  // Request the permission outside `command`, or the page would stay busy if the Telegram client never answered.
  if (enabled && !(await requestWriteAccess())) return toast(t("reminder-needs-access"));
  await command(async () => {
    const zone = enabled && { time_zone: Intl.DateTimeFormat().resolvedOptions().timeZone };
    update({ reminder: (await call("PUT", "api/reminder", { enabled, ...zone })).enabled });
  });
}
