// Send events to the Telegram client. This classic script is inlined in the page, so it runs even if no module loads.
// It uses only ES2015, because it must also run in browsers that are too old for the game.

window.postToTelegram = (eventType, eventData = "") => {
  const { TelegramWebviewProxy: proxy, external } = window;
  const message = JSON.stringify({ eventType, eventData });
  if (proxy) proxy.postEvent(eventType, JSON.stringify(eventData));
  else if (external && "notify" in external) external.notify(message);
  // Any origin is safe here, because the page's Content-Security-Policy limits which sites can frame it.
  else if (parent !== window) parent.postMessage(message, "*");
};

// Telegram for Android keeps the page invisible until this event, or until every request of the page has finished.
postToTelegram("web_app_ready");
postToTelegram("web_app_expand");
