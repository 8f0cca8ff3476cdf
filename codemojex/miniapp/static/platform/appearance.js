/**
 * Keep the CSS custom properties in sync with Telegram's theme, viewport and safe areas.
 *
 * Clients sometimes report values that cannot be right. For example, Android can report a height of 62 pixels after
 * the app is restored. The page ignores such values and uses the window's own size and the last usable theme.
 */

import { palette } from "../logic/palette.js";
import { on, parameters, parseObject, send, supports } from "./bridge.js";

const root = document.documentElement;
const prefersDark = matchMedia("(prefers-color-scheme: dark)");

/** @type {Record<string, any>} What the client reported last. */
const reported = {
  theme: readTelegramTheme(parseObject(parameters.get("tgWebAppThemeParams"))) ?? {},
  viewport: 0,
  safe_area: {},
  content_safe_area: {},
};
let frameColor = "";

export function followAppearance() {
  apply();
  prefersDark.addEventListener("change", apply);
  addEventListener("resize", apply);
  follow("theme", (data) => readTelegramTheme(data.theme_params));
  follow("viewport", (data) => data.is_state_stable && data.height);
  if (supports("8.0")) {
    follow("safe_area", (data) => data);
    follow("content_safe_area", (data) => data);
  }
  // Otherwise dragging an emoji downwards would minimize the app.
  if (supports("7.7")) send("setup_swipe_behavior", { allow_vertical_swipe: false });
}

/**
 * Request a value from the client, and apply it whenever it changes.
 * @param {string} name
 * @param {(data: Record<string, any>) => unknown} read Returns the event's value, or a falsy one to keep the last.
 */
function follow(name, read) {
  on(`${name}_changed`, (data) => {
    reported[name] = read(data) || reported[name];
    apply();
  });
  send(`request_${name}`);
}

function apply() {
  const { dark, colors } = palette(reported.theme, prefersDark.matches);
  root.dataset.scheme = dark ? "dark" : "light";
  for (const [name, color] of Object.entries(colors)) root.style.setProperty(`--${name}`, color);
  paintFrame(colors.background);

  const height = reported.viewport;
  root.style.setProperty("--stable-height", height >= innerHeight / 2 ? `${height}px` : "100%");
  const limits = { top: innerHeight, right: innerWidth, bottom: innerHeight, left: innerWidth };
  for (const [side, length] of Object.entries(limits)) {
    const inset = Number(reported.safe_area[side] ?? 0) + Number(reported.content_safe_area[side] ?? 0);
    root.style.setProperty(`--telegram-${side}`, `${inset > 0 && inset < length / 3 ? inset : 0}px`);
  }
}

/** Paint Telegram's frame in the page's background colour. */
function paintFrame(color = "") {
  if (color === frameColor || !supports("6.1")) return;
  if (!frameColor) send("set_header_color", { color_key: "bg_color" });
  frameColor = color;
  send("set_background_color", { color });
  if (supports("7.10")) send("set_bottom_bar_color", { color });
}
