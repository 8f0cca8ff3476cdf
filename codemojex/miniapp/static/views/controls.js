/** Small views that several screens use. */

import { t } from "../i18n.js";
import { state } from "../state.js";
import { h } from "../ui/dom.js";
import { icon } from "../ui/icons.js";

/** @import { Child } from "../ui/dom.js" */
/** @import { IconName } from "../ui/icons.js" */

/**
 * @param {"primary" | "secondary" | "quiet" | "danger"} style
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {IconName} [iconName]
 */
export function button(style, label, onclick, iconName) {
  return h(
    `button.button.${style}`,
    { onclick: () => void onclick() },
    iconName && icon(iconName),
    h("span", {}, label),
  );
}

/**
 * @param {IconName} name
 * @param {string} label
 * @param {() => void} onclick
 */
export function iconButton(name, label, onclick) {
  return h("button.icon-button", { "aria-label": label, title: label, onclick }, icon(name));
}

/**
 * Render a decorative emoji, which is hidden from screen readers.
 * @param {string} symbol
 */
export const emoji = (symbol) => h("span.emoji", { key: symbol, "aria-hidden": true }, symbol);

/**
 * The heading of a screen, which receives the focus when the screen appears.
 * @param {string} text
 */
export const screenTitle = (text) => h("h1", { id: "screen-title", tabindex: -1 }, text);

/** @param {string} text */
export const spoken = (text) => h("span.visually-hidden", {}, text);

/**
 * Render an avatar: the person's initial on a background colour derived from their name.
 * @param {string} name
 */
export function avatar(name) {
  const characters = [...name];
  const hue = characters.reduce((sum, character) => sum + (character.codePointAt(0) ?? 0) * 47, 0) % 360;
  const initial = characters.find((character) => /[\p{L}\p{N}]/u.test(character)) ?? "?";
  return h("span.avatar", { "aria-hidden": true, vars: { hue } }, initial.toUpperCase());
}

/**
 * A row of a menu.
 * @param {{ symbol: string, title: string, detail?: string | false, current?: boolean, fresh?: boolean, onclick: () => void }} item
 */
export function menuItem({ symbol, title, detail, current, fresh, onclick }) {
  return h(
    "button.item",
    { onclick, "aria-current": current || null },
    emoji(symbol),
    h("span.item-text", {}, h("b", {}, title), detail && h("small", {}, detail)),
    fresh && h("span.dot"),
    icon("next"),
  );
}

/**
 * Render a segmented control: a row of toggle buttons, one of which is selected.
 * @param {string} label
 * @param {{ value: string, label: string }[]} choices
 * @param {string | undefined} chosen
 * @param {(value: string) => void} choose
 */
export function segmented(label, choices, chosen, choose) {
  return h(
    "div.segmented",
    { role: "group", "aria-label": label },
    choices.map((each) =>
      h("button", { "aria-pressed": each.value === chosen, onclick: () => choose(each.value) }, each.label),
    ),
  );
}

/**
 * @param {string} title
 * @param {(Child | Child[])[]} children
 */
export const card = (title, ...children) =>
  h("section.card", { key: title }, h("h2", {}, title), ...children);

/**
 * Render data from the server, or a placeholder while it loads, or a button that loads it again.
 * @template {object} T
 * @param {T | "failed" | null} data
 * @param {() => unknown} load
 * @param {(data: T) => Child[]} view
 */
export function whenLoaded(data, load, view) {
  if (data === null) return [h("p.muted.placeholder", {}, t("loading"))];
  return data === "failed" ? [button("quiet", t("load-again"), load)] : view(data);
}

/**
 * @param {string} label
 * @param {boolean} checked
 * @param {(checked: boolean) => unknown} onchange
 * @param {IconName} [iconName]
 */
export function toggle(label, checked, onchange, iconName) {
  return h(
    "button.switch",
    { role: "switch", "aria-checked": checked, onclick: () => void onchange(!checked) },
    iconName && icon(iconName),
    h("span.item-text", {}, label),
    h("span.track"),
  );
}

/** The toast message. Screen readers get the same text from the live region. */
export const toastView = () =>
  state.toast && h("p.toast", { key: state.toast, "aria-hidden": true }, state.toast);
