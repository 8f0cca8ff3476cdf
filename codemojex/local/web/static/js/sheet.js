// Shows one Mini App in an iframe below a header, and implements the client's side of Telegram's postMessage protocol.
// Like Telegram Desktop on Linux, it never focuses the frame, so the app must take the keyboard itself.

import { h, icon } from "./dom.js";

// The page's address can ask for a less capable client: `?version=6.0` reports an older version of the Mini Apps API and
// ignores what that version lacks, and `?share-error=UNSUPPORTED` fails every prepared message with that error.
const OPTIONS = new URLSearchParams(location.search);
const VERSION = OPTIONS.get("version") ?? "8.0";
const SHARE_ERROR = OPTIONS.get("share-error");
// The version that introduced each request, if later than 6.0.
const INTRODUCED = {
  web_app_setup_back_button: "6.1",
  web_app_set_header_color: "6.1",
  web_app_request_write_access: "6.9",
  web_app_send_prepared_message: "8.0",
  web_app_request_safe_area: "8.0",
  web_app_request_content_safe_area: "8.0",
};
const PLATFORM = "weba";
const SIDES = ["top", "right", "bottom", "left"];
// Telegram's theme parameters, and the client's CSS variables that supply them.
const THEME_VARIABLES = {
  bg_color: "--panel",
  secondary_bg_color: "--page",
  section_bg_color: "--panel",
  header_bg_color: "--panel",
  bottom_bar_bg_color: "--page",
  section_separator_color: "--line",
  text_color: "--ink",
  hint_color: "--ink-soft",
  subtitle_text_color: "--ink-soft",
  section_header_text_color: "--accent",
  link_color: "--accent",
  accent_text_color: "--accent",
  button_color: "--accent",
  button_text_color: "--accent-ink",
  destructive_text_color: "--danger",
};

export class Sheet {
  #listenerAbort = new AbortController();
  #resizeObserver = new ResizeObserver(() => {
    this.#sendViewport();
    this.#sendSafeArea();
  });
  #appReady = false; // until the app sends a message, the frame may still hold about:blank

  /** `client` handles `close()`, `openLink(url)`, `sharePrepared(id)` and `allowMessages()`. */
  constructor(launch, botName, personName, client) {
    this.client = client;
    this.origin = new URL(launch.url).origin;
    this.frame = h("iframe", {
      src: launchUrl(launch),
      title: `${botName} Mini App`,
      allow: "clipboard-write",
      sandbox: "allow-scripts allow-same-origin allow-forms allow-popups allow-popups-to-escape-sandbox",
    });
    this.back = button("back", "Back", () => this.#send("back_button_pressed"));
    this.back.hidden = true;
    this.close = button("close", "Close the Mini App", client.close);
    this.header = h(
      "header",
      { class: "sheet-head" },
      this.back,
      h(
        "div",
        { class: "chat-names" },
        h("h2", {}, botName),
        h("p", {}, "Mini App · ", h("bdi", {}, personName)),
      ),
      this.close,
    );
    this.element = h(
      "section",
      { class: "sheet", role: "dialog", "aria-label": `Mini App of ${personName}` },
      this.header,
      this.frame,
    );
    this.element.addEventListener("keydown", (event) => {
      if (event.key !== "Escape") return;
      event.stopPropagation();
      client.close();
    });
    addEventListener("message", (event) => this.#receive(event), { signal: this.#listenerAbort.signal });
    this.#resizeObserver.observe(this.frame);
  }

  setVisible(visible) {
    if (this.element.hidden !== visible) return;
    this.element.hidden = !visible;
    if (supports("8.0")) this.#send("visibility_changed", { is_visible: visible });
  }

  sendTheme() {
    this.#send("theme_changed", { theme_params: themeParams() });
  }

  remove() {
    this.#listenerAbort.abort();
    this.#resizeObserver.disconnect();
    this.element.remove();
  }

  #send(eventType, eventData) {
    if (this.#appReady)
      this.frame.contentWindow?.postMessage(JSON.stringify({ eventType, eventData }), this.origin);
  }

  #receive(event) {
    if (event.source !== this.frame.contentWindow || event.origin !== this.origin) return;
    const message = tryParseJson(event.data);
    if (!message) return;
    this.#appReady = true;
    this.#handle(message.eventType, message.eventData ?? {});
  }

  /** Handle one request from the Mini App. Like Telegram Web, ignore haptics, swipes and unknown events. */
  async #handle(type, data) {
    if (!supports(INTRODUCED[type] ?? "6.0")) return;
    switch (type) {
      case "web_app_request_theme":
        return this.sendTheme();
      case "web_app_request_viewport":
        return this.#sendViewport();
      case "web_app_request_safe_area":
        return this.#sendSafeArea();
      case "web_app_request_content_safe_area":
        // The header is outside the iframe, so none of the client's controls cover the app.
        return this.#send("content_safe_area_changed", { top: 0, right: 0, bottom: 0, left: 0 });
      case "web_app_setup_back_button":
        this.back.hidden = !data.is_visible;
        return;
      case "web_app_set_header_color":
        return this.#paintHeader(data);
      case "web_app_close":
        return this.client.close();
      case "web_app_open_link":
        return this.client.openLink(String(data.url));
      case "web_app_open_tg_link":
        this.client.openLink(`https://t.me/${String(data.path_full).replace(/^\//u, "")}`);
        // From version 7.0, the app stays open, even where it covers the chat.
        if (!supports("7.0")) this.client.close();
        return;
      case "web_app_send_prepared_message": {
        const error = SHARE_ERROR ?? (await this.client.sharePrepared(String(data.id)));
        return error ? this.#send("prepared_message_failed", { error }) : this.#send("prepared_message_sent");
      }
      case "web_app_request_write_access": {
        const allowed = await this.client.allowMessages();
        return this.#send("write_access_requested", { status: allowed ? "allowed" : "cancelled" });
      }
    }
  }

  #sendViewport() {
    if (this.element.hidden) return;
    this.#send("viewport_changed", {
      width: this.frame.clientWidth,
      height: this.frame.clientHeight,
      is_expanded: true,
      is_state_stable: true,
    });
  }

  #sendSafeArea() {
    if (!supports("8.0")) return;
    const style = getComputedStyle(this.element);
    const inset = (side) => Number.parseFloat(style.getPropertyValue(`--app-inset-${side}`)) || 0;
    this.#send("safe_area_changed", Object.fromEntries(SIDES.map((side) => [side, inset(side)])));
  }

  /** Use a theme colour or `#rrggbb` as the header's background, and keep its text readable. */
  #paintHeader({ color, color_key: key }) {
    const { style } = this.header;
    if (/^#[\da-f]{6}$/iu.test(color)) {
      const [red, green, blue] = color.match(/\w\w/gu).map((pair) => Number.parseInt(pair, 16));
      style.colorScheme = 0.299 * red + 0.587 * green + 0.114 * blue < 128 ? "dark" : "light";
      style.background = color;
    } else if (Object.hasOwn(THEME_VARIABLES, key)) {
      style.colorScheme = "";
      style.background = `var(${THEME_VARIABLES[key]})`;
    }
  }
}

function supports(version) {
  return VERSION.localeCompare(version, "en", { numeric: true }) >= 0;
}

function button(name, label, click) {
  const attributes = { type: "button", class: "icon-button", "aria-label": label, title: label };
  return h("button", { ...attributes, on: { click } }, icon(name));
}

/** Return the app's URL with the launch parameters. */
function launchUrl(launch) {
  const url = new URL(launch.url);
  if (launch.start_param) url.searchParams.set("tgWebAppStartParam", launch.start_param);
  url.hash = Object.entries({
    tgWebAppData: launch.init_data,
    tgWebAppVersion: VERSION,
    tgWebAppPlatform: PLATFORM,
    tgWebAppThemeParams: JSON.stringify(themeParams()),
  })
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join("&");
  return url.href;
}

/** Return the client's colours as `#rrggbb`. A probe element is needed to resolve their `light-dark()` values. */
function themeParams() {
  const probe = document.body.appendChild(h("span", { hidden: true }));
  const colours = Object.entries(THEME_VARIABLES).map(([name, variable]) => {
    probe.style.color = `var(${variable})`;
    const channels = getComputedStyle(probe).color.match(/\d+/gu).slice(0, 3);
    return [name, `#${channels.map((each) => Number(each).toString(16).padStart(2, "0")).join("")}`];
  });
  probe.remove();
  return Object.fromEntries(colours);
}

function tryParseJson(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
