// Talks to the server: posts actions one at a time, and receives events over a WebSocket that reconnects by itself.

const MIN_BACKOFF_MS = 150;
const MAX_BACKOFF_MS = 3_000;
const CLOSE_GOING_AWAY = 1001;

/** A failed request. Its message is shown to the user. */
export class Refused extends Error {}

export class Connection {
  /** The callbacks are `onEntries(entries)`, `onDisconnect(stopped)` and `onConnect()`. */
  constructor(store, { onEntries, onDisconnect, onConnect }) {
    this.store = store;
    this.callbacks = { onEntries, onDisconnect, onConnect };
    this.lastRequest = Promise.resolve();
    this.backoffMs = MIN_BACKOFF_MS;
    this.stopped = false; // the server shut down cleanly and has not come back yet
  }

  /** Load the full state, then subscribe to the feed. */
  async open() {
    const response = await fetch("state");
    if (!response.ok) throw new Refused("The state could not be loaded.");
    this.store.load(await response.json());
    this.#subscribe();
  }

  /**
   * Post an action. Each is sent only after the previous one is answered, so two quick taps are never reordered.
   */
  act(name, body) {
    const next = this.lastRequest.then(() => post(name, body));
    this.lastRequest = next.catch(() => {});
    return next;
  }

  #subscribe() {
    const address = new URL(`events?life=${this.store.runId}&after=${this.store.n}`, location.href);
    address.protocol = "ws:";
    const socket = new WebSocket(address);
    socket.addEventListener("open", () => {
      this.backoffMs = MIN_BACKOFF_MS;
      this.stopped = false;
      this.callbacks.onConnect();
    });
    socket.addEventListener("message", (event) => this.#onMessage(JSON.parse(event.data), socket));
    socket.addEventListener("close", (event) => this.#reconnect(event.code === CLOSE_GOING_AWAY));
  }

  #onMessage(message, socket) {
    if (message.kind === "entries") return this.callbacks.onEntries(message.entries);
    // Too many entries were missed. The close handler will reload the full state before it reconnects.
    this.needsReload = true;
    socket.close();
  }

  #reconnect(stopped) {
    if (this.needsReload) {
      this.needsReload = false;
      this.open().catch(() => this.#reconnect(false));
      return;
    }
    this.stopped ||= stopped;
    this.callbacks.onDisconnect(this.stopped);
    const backoffMs = this.backoffMs;
    this.backoffMs = Math.min(MAX_BACKOFF_MS, backoffMs * 2);
    setTimeout(() => this.#subscribe(), backoffMs);
  }
}

async function post(name, body) {
  let response;
  try {
    response = await fetch(`do/${name}`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(body),
    });
  } catch {
    throw new Refused("Not sent: the game cannot be reached.");
  }
  const result = response.headers.get("Content-Type")?.startsWith("application/json")
    ? await response.json()
    : {};
  if (!response.ok) throw new Refused(result.error ?? "That did not work.");
  return result;
}
