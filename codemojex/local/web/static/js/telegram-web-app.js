// A stand-in for part of Telegram's Mini App script, which exchanges messages with sheet.js from inside the iframe.
// The game's page has its own bridge. This serves pages that still load the script, such as that of version 0.2.0.

(() => {
  /** @typedef {(...values: any[]) => void} Callback */

  const launch = new URLSearchParams(location.hash.slice(1));
  const host = launch.get("hostOrigin");
  const initData = launch.get("tgWebAppData") ?? "";
  const version = launch.get("tgWebAppVersion") ?? "6.0";
  const fields = Object.fromEntries(new URLSearchParams(initData));

  /** @type {Map<string, Set<Callback>>} */
  const listeners = new Map();
  /** @type {{ share?: Callback, writeAccess?: Callback }} The callbacks of unanswered requests. */
  const pendingCallbacks = {};

  /** @type {(eventType: string, eventData?: object) => void} */
  const post = (eventType, eventData) => {
    if (host && parent !== window) parent.postMessage(JSON.stringify({ eventType, eventData }), host);
  };

  /** @type {(name: string, callback: Callback) => void} */
  const onEvent = (name, callback) => {
    listeners.set(name, (listeners.get(name) ?? new Set()).add(callback));
  };

  /** @type {(name: string, ...values: unknown[]) => void} */
  const emit = (name, ...values) => {
    for (const callback of listeners.get(name) ?? []) callback.apply(app, values);
  };

  /** @type {(request: keyof typeof pendingCallbacks, granted: boolean) => void} */
  const answer = (request, granted) => {
    const callback = pendingCallbacks[request];
    delete pendingCallbacks[request];
    callback?.(granted);
  };

  /** @type {(color: string) => object} A colour is `#rrggbb` or the name of a theme parameter. */
  const resolveColor = (color) => ({ color: app.themeParams[color] ?? color });

  const app = {
    initData,
    initDataUnsafe: { ...fields, user: fields.user && JSON.parse(fields.user) },
    version,
    /** @type {Record<string, string>} */
    themeParams: JSON.parse(launch.get("tgWebAppThemeParams") ?? "{}"),
    viewportStableHeight: innerHeight,
    safeAreaInset: { top: 0, right: 0, bottom: 0, left: 0 },
    contentSafeAreaInset: { top: 0, right: 0, bottom: 0, left: 0 },

    get colorScheme() {
      const green = Number.parseInt((this.themeParams.bg_color ?? "#ffffff").slice(3, 5), 16);
      return green < 128 ? "dark" : "light";
    },

    /** @param {string} wanted */
    isVersionAtLeast: (wanted) => version.localeCompare(wanted, "en", { numeric: true }) >= 0,
    onEvent,
    ready: () => post("web_app_ready"),
    expand: () => post("web_app_expand"),
    close: () => post("web_app_close"),
    disableVerticalSwipes: () => post("web_app_setup_swipe_behavior", { allow_vertical_swipe: false }),

    /** @param {string} color */
    setHeaderColor: (color) =>
      post("web_app_set_header_color", color.startsWith("#") ? { color } : { color_key: color }),
    /** @param {string} color */
    setBackgroundColor: (color) => post("web_app_set_background_color", resolveColor(color)),
    /** @param {string} color */
    setBottomBarColor: (color) => post("web_app_set_bottom_bar_color", resolveColor(color)),

    /** @param {string} address */
    openTelegramLink(address) {
      const url = new URL(address);
      if (url.hostname !== "t.me") throw new Error("WebAppTgUrlInvalid");
      post("web_app_open_tg_link", { path_full: url.pathname + url.search });
    },

    /** @type {(id: string, callback?: Callback) => void} */
    shareMessage(id, callback) {
      if ("share" in pendingCallbacks) throw new Error("WebAppShareMessageOpened");
      pendingCallbacks.share = callback;
      post("web_app_send_prepared_message", { id });
    },

    /** @param {Callback} [callback] */
    requestWriteAccess(callback) {
      if ("writeAccess" in pendingCallbacks) throw new Error("WebAppWriteAccessRequested");
      pendingCallbacks.writeAccess = callback;
      post("web_app_request_write_access");
    },

    BackButton: {
      show: () => post("web_app_setup_back_button", { is_visible: true }),
      hide: () => post("web_app_setup_back_button", { is_visible: false }),
      /** @param {Callback} callback */
      onClick: (callback) => onEvent("backButtonClicked", callback),
    },

    HapticFeedback: {
      selectionChanged: () => post("web_app_trigger_haptic_feedback", { type: "selection_change" }),
      /** @param {string} style */
      impactOccurred: (style) =>
        post("web_app_trigger_haptic_feedback", { type: "impact", impact_style: style }),
      /** @param {string} type */
      notificationOccurred: (type) =>
        post("web_app_trigger_haptic_feedback", { type: "notification", notification_type: type }),
    },
  };

  addEventListener("message", (event) => {
    if (event.source !== parent || event.origin !== host) return;
    const { eventType, eventData } = JSON.parse(event.data);
    switch (eventType) {
      case "theme_changed":
        app.themeParams = eventData.theme_params;
        return emit("themeChanged");
      case "viewport_changed":
        app.viewportStableHeight = eventData.height;
        return emit("viewportChanged", { isStateStable: eventData.is_state_stable });
      case "safe_area_changed":
        app.safeAreaInset = eventData;
        return emit("safeAreaChanged");
      case "content_safe_area_changed":
        app.contentSafeAreaInset = eventData;
        return emit("contentSafeAreaChanged");
      case "visibility_changed":
        return emit(eventData.is_visible ? "activated" : "deactivated");
      case "back_button_pressed":
        return emit("backButtonClicked");
      case "prepared_message_sent":
        return answer("share", true);
      case "prepared_message_failed":
        return answer("share", false);
      case "write_access_requested":
        return answer("writeAccess", eventData.status === "allowed");
    }
  });

  Object.assign(window, { Telegram: { WebApp: app } });
  for (const what of ["theme", "viewport", "safe_area", "content_safe_area"]) post(`web_app_request_${what}`);
})();
