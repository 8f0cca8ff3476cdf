/** The settings sheet: the language and the daily reminder. */

import { loadSettings, setLanguage, setReminder } from "../actions/settings.js";
import { formatTime, t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { card, segmented, toggle, whenLoaded } from "./controls.js";

/** @import { Reminder } from "../types.js" */

const HOURS = Array.from({ length: 24 }, (_, hour) => `${String(hour).padStart(2, "0")}:00`);

export function settingsSheet() {
  return whenLoaded(state.settings, loadSettings, ({ language, languages, reminder }) => {
    const choices = [
      { value: "auto", label: t("language-auto") },
      ...languages.map(({ code, name }) => ({ value: code, label: name })),
    ];
    return [
      card(t("language"), segmented(t("language"), choices, language, setLanguage)),
      card(
        t("daily"),
        toggle("bell", t("remind"), reminder.enabled, setReminder),
        reminder.enabled && timeField(reminder),
      ),
    ];
  });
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
