/**
 * Derive the page's colours from a Telegram theme.
 *
 * Telegram's own hint and button colours fail WCAG AA in the default themes (white on #007aff is 4.0:1), and
 * users can install any theme. Each colour is therefore moved towards black or white until it is readable.
 */

/** @typedef {number[]} Rgb */

const AA = 4.6; // 4.5:1, plus a margin for rounding
const BLACK = [0, 0, 0];
const WHITE = [255, 255, 255];
const FALLBACKS = {
  light: { background: WHITE, text: [20, 23, 28], button: [36, 129, 204] },
  dark: { background: [23, 33, 43], text: [245, 245, 245], button: [82, 136, 193] },
};

/**
 * @param {{ bg_color?: string, text_color?: string, button_color?: string }} theme
 * @param {boolean} prefersDark Used only if the theme has no background colour.
 * @returns {{ dark: boolean, colors: Record<string, string> }} Colours by the name of their CSS custom property.
 */
export function palette(theme, prefersDark) {
  const background = parse(theme.bg_color) ?? FALLBACKS[prefersDark ? "dark" : "light"].background;
  const dark = contrast(background, WHITE) > contrast(background, BLACK);
  const fallback = FALLBACKS[dark ? "dark" : "light"];
  const ink = dark ? WHITE : BLACK;
  const button = parse(theme.button_color) ?? fallback.button;
  const shade = mix(ink, button, 0.3);
  // Text that is readable on `raised`, the surface closest to the text colour, is readable on all other surfaces.
  const raised = mix(background, shade, dark ? 0.22 : 0.13);
  const text = readable(parse(theme.text_color) ?? fallback.text, raised, ink);
  // On a pale button, use black text. Darkening the button to suit white text would make it look disabled on a dark
  // page.
  const onButton = contrast(button, WHITE) < (dark ? 3 : 2) ? BLACK : WHITE;
  const surface = mix(background, shade, dark ? 0.11 : 0.06);
  const tint = mix(background, button, dark ? 0.2 : 0.11);
  const colors = {
    background,
    surface,
    raised,
    line: mix(background, shade, dark ? 0.36 : 0.26),
    tint,
    text,
    muted: readable(mix(background, text, 0.5), raised, ink),
    accent: readable(readable(button, surface, ink), tint, ink),
    danger: readable([229, 57, 53], surface, ink),
    success: readable([34, 170, 85], surface, ink),
    button: readable(button, onButton, onButton === WHITE ? BLACK : WHITE),
    "on-button": onButton,
  };
  return {
    dark,
    colors: Object.fromEntries(Object.entries(colors).map(([name, rgb]) => [name, format(rgb)])),
  };
}

/**
 * @param {Rgb} color
 * @param {Rgb} against
 * @param {Rgb} towards
 */
function readable(color, against, towards) {
  for (let share = 0; share < 1; share += 0.02) {
    const candidate = mix(color, towards, share);
    if (contrast(candidate, against) >= AA) return candidate;
  }
  return towards;
}

/**
 * @param {Rgb} from
 * @param {Rgb} to
 * @param {number} share
 */
function mix(from, to, share) {
  return from.map((channel, index) => Math.round(channel + ((to[index] ?? 0) - channel) * share));
}

/**
 * @param {Rgb} one
 * @param {Rgb} other
 */
function contrast(one, other) {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05);
  return Math.max(ratio, 1 / ratio);
}

/** @param {Rgb} color */
function luminance(color) {
  const [red = 0, green = 0, blue = 0] = color
    .map((channel) => channel / 255)
    .map((value) => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

/** @param {string | undefined} hex */
function parse(hex) {
  return /^#(\w\w)(\w\w)(\w\w)$/
    .exec(hex ?? "")
    ?.slice(1)
    .map((pair) => Number.parseInt(pair, 16));
}

/** @param {Rgb} color */
function format(color) {
  return `#${color.map((channel) => channel.toString(16).padStart(2, "0")).join("")}`;
}
