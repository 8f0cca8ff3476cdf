/** The settings sheet: the daily reminder, and the options that the server lists. */

import { changeSetting, loadSettings, setReminder } from "../actions/settings.js";
import { formatTime, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { card, segmented, toggle, whenLoaded } from "./controls.js";

/** @import { Option, Reminder } from "../types.js" */

const HOURS = Array.from({ length: 24 }, (_, hour) => `${String(hour).padStart(2, "0")}:00`);

export function settingsSheet() {
  return whenLoaded(state.settings, loadSettings, ({ options, reminder }) => [
    h(
      "section.card",
      {},
      toggle(t("remind"), reminder.enabled, setReminder, "bell"),
      reminder.enabled && timeField(reminder),
    ),
    ...options.filter(({ name }) => name !== "name").map(optionCard), // the page has no leaderboard
  ]);
}

/** @param {Option} option */
function optionCard({ name, title, about, value, choices, on }) {
  /** @param {string} [choice] */
  const choose = (choice) => choice && changeSetting(name, choice);
  if (on === null) return card(title, segmented(title, choices, value, choose));
  const otherChoice = choices.find((each) => each.value !== value);
  return h(
    "section.card",
    { key: name },
    toggle(title, value === on, () => choose(otherChoice?.value)),
    h("p.muted.small.caption", {}, about),
  );
}

/** @param {Reminder} reminder */
function timeField({ time, usual, time_zone: zone }) {
  const chosen = usual ? "usual" : time;
  const times = [...new Set(usual ? HOURS : [...HOURS, time])].sort();
  /** @param {{ target: HTMLSelectElement }} event */
  async function onchange({ target }) {
    await setReminder(true, target.value);
    // The `selected` attribute marks the saved time. Show it again if the change was refused.
    target.selectedIndex = [...target.options].findIndex(({ defaultSelected }) => defaultSelected);
  }
  /** @param {string} value @param {string} label */
  const option = (value, label) =>
    h("option", { key: value, value, selected: value === chosen || null }, label);
  return h(
    "label.field",
    {},
    h("small.muted", {}, t("reminder-time", { zone })),
    h(
      "select",
      { onchange },
      option("usual", t("reminder-usual")),
      times.map((each) => option(each, formatTime(each))),
    ),
  );
}
