/**
 * Derive the page's colours from a Telegram theme's background and text, and from the game's own violet accent.
 *
 * Users can install any theme, so each colour is moved towards black or white until it meets WCAG AA.
 */

/** @typedef {number[]} Rgb */

const AA = 4.6; // 4.5:1, plus a margin for rounding
const BLACK = [0, 0, 0];
const WHITE = [255, 255, 255];
const VIOLET = { light: [91, 66, 224], dark: [116, 92, 245] };
const FALLBACKS = {
  light: { background: WHITE, text: [20, 23, 28] },
  dark: { background: [23, 33, 43], text: [245, 245, 245] },
};

/**
 * @param {{ bg_color?: string, text_color?: string }} theme
 * @param {boolean} prefersDark Used only if the theme has no background colour.
 * @returns {{ dark: boolean, colors: Record<string, string> }} Colours by the name of their CSS custom property.
 */
export function palette(theme, prefersDark) {
  const background = parse(theme.bg_color) ?? FALLBACKS[prefersDark ? "dark" : "light"].background;
  const dark = contrast(background, WHITE) > contrast(background, BLACK);
  const fallback = FALLBACKS[dark ? "dark" : "light"];
  const ink = dark ? WHITE : BLACK;
  const button = VIOLET[dark ? "dark" : "light"];
  const shade = mix(ink, button, dark ? 0.5 : 0.8);
  // Text that is readable on `raised`, the surface closest to the text colour, is readable on all other surfaces.
  const raised = mix(background, shade, dark ? 0.25 : 0.15);
  const text = readable(parse(theme.text_color) ?? fallback.text, raised, ink);
  const surface = mix(background, shade, dark ? 0.12 : 0.07);
  const tint = mix(background, button, dark ? 0.22 : 0.13);
  const colors = {
    background,
    surface,
    raised,
    line: mix(background, shade, dark ? 0.42 : 0.3),
    tint,
    text,
    muted: readable(mix(background, text, 0.5), raised, ink),
    accent: readable(readable(button, surface, ink), tint, ink),
    danger: readable([229, 57, 53], surface, ink),
    success: readable([34, 170, 85], surface, ink),
    button: readable(button, WHITE, BLACK),
    "on-button": WHITE,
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
