/** The card shown after the daily puzzle, with the rank, the countdown to the next puzzle and the reminder switch. */

import { setReminder } from "../actions/ending.js";
import { playDaily } from "../actions/games.js";
import { formatDuration, formatNumber, t } from "../i18n.js";
import { msUntil } from "../net/api.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { icon } from "../ui/icons.js";
import { button } from "./controls.js";
import { figure } from "./stats.js";

/** @param {import("../types.js").DailyResult} daily */
export function dailyCard({ rank, players, next_at: nextAt, reminder }) {
  const ms = nextAt ? msUntil(nextAt) : 0;
  const enabled = state.reminder ?? reminder;
  const total = { n: players, players: formatNumber(players) };
  return h(
    "section.card",
    { "aria-label": t("daily") },
    h(
      "div.figures",
      {},
      rank
        ? figure(t("daily-rank", { rank: formatNumber(rank) }), t("daily-of", total))
        : figure(total.players, t("daily-players", { n: players })),
      ms > 0 && figure(formatDuration(ms), t("daily-next")),
    ),
    ms <= 0 && button("primary", t("daily-play-new"), playDaily),
    h(
      "button.switch",
      { role: "switch", "aria-checked": enabled, onclick: () => setReminder(!enabled) },
      icon("bell"),
      h("span.item-text", {}, t("remind")),
      h("span.track"),
    ),
  );
}
