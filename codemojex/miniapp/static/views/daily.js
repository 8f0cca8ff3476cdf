/** The cards shown after the daily puzzle: the player's groups, how all players did, and the reminder switch. */

import { openChat } from "../actions/chat.js";
import { setReminder } from "../actions/settings.js";
import { formatDuration, formatNumber, t } from "../i18n.js";
import { msUntil } from "../net/api.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { button, card, spoken, toggle } from "./controls.js";

/** @import { DailyResult, Friends, Game } from "../types.js" */

const MIN_COLUMNS = 8;
const MIN_PLAYERS = 5; // a chart of fewer says nothing

/** @param {DailyResult} daily */
export function dailyCard({ next_at: nextAt, reminder }) {
  const ms = nextAt ? msUntil(nextAt) : 0;
  return h(
    "section.card.reminder",
    { key: "daily", "aria-label": t("daily") },
    toggle(t("remind"), state.reminder ?? reminder, setReminder, "bell"),
    ms > 0 && h("p.muted.small.caption", {}, h("b", {}, formatDuration(ms)), ` ${t("daily-next")}`),
  );
}

/**
 * Show the player's rank in their groups, any warning about a membership, and the way to leave.
 * @param {Game} game
 */
export function contestCard({ day }) {
  const { friends } = state;
  const contests = friends && friends !== "failed" && friends.day === day && friends.contests;
  if (!contests || !(contests.can_leave || contests.lines.length)) return null;
  return h(
    "section.card",
    { key: "contests", "aria-label": t("my-groups") },
    contests.lines.map((line) => h("p.small", {}, line)),
    contests.can_leave && button("quiet", t("my-groups"), () => openChat("groups")),
  );
}

/**
 * Chart how many guesses all players needed today.
 * @param {Friends} friends
 * @param {number | null | undefined} own The player's guesses: null if they missed the code, undefined if unknown.
 */
export function playersChart({ distribution }, own) {
  const counts = new Map(distribution?.map(({ guesses, players }) => [guesses, players]));
  const total = [...counts.values()].reduce((sum, n) => sum + n, 0);
  if (total < MIN_PLAYERS) return null;
  const highest = Math.max(...counts.values());
  const length = Math.max(MIN_COLUMNS, ...[...counts.keys()].map(Number));
  const columns = [...Array.from({ length }, (_, index) => index + 1), null].map((guesses) => {
    const n = counts.get(guesses) ?? 0;
    const label = guesses ? t("guess-count", { n: guesses }) : t("duel-missed");
    return h(
      "li",
      { class: guesses === own && "own", "aria-hidden": n === 0 || null },
      h("span.column", { vars: { share: n / highest } }),
      h("span.number", { "aria-hidden": true }, guesses ?? "✕"),
      spoken(`${label}: ${t("player-count", { n, players: formatNumber(n) })}`),
    );
  });
  return card(
    t("daily-everyone"),
    h("ul.chart", {}, columns),
    h("p.muted.small.centered", {}, t("daily-chart", { n: total, players: formatNumber(total) })),
  );
}
