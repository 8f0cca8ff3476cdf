/** Send an event to the Telegram client. Defined by transport.js. */
declare var postToTelegram: (eventType: string, eventData?: object | "") => void;

/** Called with each event from a native client. Defined by transport.js, and replaced by bridge.js. */
declare var onTelegramEvent: (eventType: string, eventData?: unknown) => void;

/** Return a theme's valid colours as "#rrggbb", or null if it has no background. Defined by transport.js. */
declare var readTelegramTheme: (parameters: unknown) => Record<string, string> | null;

/** Provided by Telegram's native clients. */
declare var TelegramWebviewProxy: { postEvent(eventType: string, json: string): void } | undefined;

interface External {
  /** Provided by clients that embed a Windows web view. */
  notify(message: string): void;
}
