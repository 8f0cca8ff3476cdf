/** Send an event to the Telegram client. Defined by transport.js. */
declare var postToTelegram: (eventType: string, eventData?: object | "") => void;

/** Provided by Telegram's native clients. */
declare var TelegramWebviewProxy: { postEvent(eventType: string, json: string): void } | undefined;

interface External {
  /** Provided by clients that embed a Windows web view. */
  notify(message: string): void;
}
