// Talk to the Telegram client. This classic script is inlined in the page, so it runs even if no module loads.
// It uses only ES2015, because it must also run in browsers that are too old for the game.

window.postToTelegram = (eventType, eventData = "") => {
  const { TelegramWebviewProxy: proxy, external } = window;
  const message = JSON.stringify({ eventType, eventData });
  if (proxy) proxy.postEvent(eventType, JSON.stringify(eventData));
  else if (external && "notify" in external) external.notify(message);
  // Any origin is safe here, because the page's Content-Security-Policy limits which sites can frame it.
  else if (parent !== window) parent.postMessage(message, "*");
};

// Until bridge.js sets the listener, events are dropped. The app asks for the theme and the sizes when it starts.
window.onTelegramEvent = () => {};

// A native client calls one of these by name: Android the first, iOS the second, and Windows Phone the third.
// Android does not check that the function exists, and calls it as soon as the page has sent its first event.
{
  /** @type {typeof onTelegramEvent} */
  const receiveEvent = (type, data) => onTelegramEvent(type, data);
  Object.assign(window, {
    Telegram: { WebView: { receiveEvent } },
    TelegramGameProxy: { receiveEvent },
    TelegramGameProxy_receiveEvent: receiveEvent,
  });
}

window.readTelegramTheme = (parameters) => {
  /** @type {Record<string, string>} */
  const theme = {};
  for (const name of Object.keys(Object(parameters))) {
    // Telegram for Android 11.7 sends ARGB integers.
    const value = Object(parameters)[name];
    const color = Number.isInteger(value) ? `#${`00000${(value >>> 0).toString(16)}`.slice(-6)}` : value;
    if (/^#[\da-f]{6}$/i.test(color)) theme[name] = color;
  }
  return theme.bg_color ? theme : null;
};

// Telegram for Android keeps the page invisible until this event, or until every request of the page has finished.
postToTelegram("web_app_ready");
postToTelegram("web_app_expand");
