/** Keep the CSS custom properties in sync with Telegram's theme, viewport and safe areas. */

import { palette } from "../logic/palette.js";
import { matchFrame, onAppearanceChange, onScriptLoad, themeParams, viewport } from "./telegram.js";

const root = document.documentElement;
const prefersDark = matchMedia("(prefers-color-scheme: dark)");

export function followAppearance() {
  apply();
  onScriptLoad(() => {
    apply();
    matchFrame();
    onAppearanceChange(apply);
  });
  prefersDark.addEventListener("change", apply);
  window.addEventListener("resize", apply);
}

function apply() {
  const { dark, colors } = palette(themeParams(), prefersDark.matches);
  root.dataset.scheme = dark ? "dark" : "light";
  for (const [name, color] of Object.entries(colors)) root.style.setProperty(`--${name}`, color);

  const { height, insets } = viewport();
  root.style.setProperty("--stable-height", height ? `${height}px` : "100%");
  for (const [side, size] of Object.entries(insets))
    root.style.setProperty(`--telegram-${side}`, `${size}px`);
}
