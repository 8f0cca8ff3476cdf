/**
 * The event stream client. Every connection starts with full snapshots, so no change is lost by reconnecting.
 *
 * If a proxy holds the stream back, the client switches to long polling, which delivers the same events.
 */

import { parseEvents } from "../logic/events.js";
import { ApiError, commonHeaders, errorFrom } from "./api.js";
import { probeWaitMs } from "./load.js";
import { backOff, minimumWaitMs } from "./retry.js";

const CONNECT_TIMEOUT_MS = 10_000;
const STALL_TIMEOUT_MS = 35_000; // the server sends a ping every 15 seconds, and answers a long poll within 25
const STABLE_AFTER_MS = 5000;
// At most half of a player's rate limit, however busy the game is.
const POLL_GAP_MS = 400;

/** Whether a long poll has overtaken a stream. The proxy is the same for every game, so this is never reset. */
let buffered = false;

/**
 * @typedef {object} Listener
 * @property {(name: string, data: unknown) => void} onEvent
 * @property {(error: ApiError) => void} onError The stream reconnects only if the error is transient.
 */

/**
 * Open an event stream, and reconnect after transient errors.
 * @param {string} path
 * @param {Listener} listener
 * @returns {() => void} A function that closes the stream.
 */
export function openStream(path, { onEvent, onError }) {
  const lifetime = new AbortController();
  const { signal } = lifetime;

  async function run() {
    let failures = 0;
    while (!signal.aborted) {
      const startedAt = Date.now();
      const streamError = buffered ? null : await stream(path, signal, onEvent);
      const error = streamError ?? (await poll(path, signal, onEvent));
      if (signal.aborted) return;
      onError(error);
      if (!error.transient) return;
      failures = Date.now() - startedAt > STABLE_AFTER_MS ? 1 : failures + 1;
      await backOff(failures, minimumWaitMs(error));
    }
  }

  run();
  return () => lifetime.abort();
}

/**
 * Read one stream, and return the reason why it ended, or null if it is buffered.
 *
 * If the first snapshots are late, one long poll asks for them too. A slow network delays both requests alike, so the
 * poll arrives first only if something holds the stream back.
 * @param {string} path
 * @param {AbortSignal} signal
 * @param {Listener["onEvent"]} onEvent
 */
async function stream(path, signal, onEvent) {
  const connection = childOf(signal);
  const probe = childOf(connection.signal);
  const timer = setTimeout(async () => {
    if (await read(pollPath(path, ""), probe, CONNECT_TIMEOUT_MS, () => {})) return;
    buffered = true;
    connection.abort();
  }, probeWaitMs());

  function cancelProbe() {
    clearTimeout(timer);
    probe.abort();
  }

  const error = await read(path, connection, CONNECT_TIMEOUT_MS, (name, data) => {
    if (name === "room") cancelProbe(); // the last of the first snapshots
    onEvent(name, data);
  });
  cancelProbe();
  return buffered ? null : (error ?? new ApiError());
}

/**
 * Send long polls until one fails, and return its error.
 * @param {string} path
 * @param {AbortSignal} signal
 * @param {Listener["onEvent"]} onEvent
 */
async function poll(path, signal, onEvent) {
  let cursor = "";
  for (;;) {
    // The first poll is answered at once, so the second need not wait.
    const gap = cursor && new Promise((resolve) => setTimeout(resolve, POLL_GAP_MS));
    const url = pollPath(path, cursor);
    const timeoutMs = cursor ? STALL_TIMEOUT_MS : CONNECT_TIMEOUT_MS;
    cursor = "";
    const error = await read(url, childOf(signal), timeoutMs, (name, data) => {
      if (name === "cursor") cursor = String(data);
      else onEvent(name, data);
    });
    if (error || !cursor) return error ?? new ApiError();
    await gap;
  }
}

/**
 * @param {string} path
 * @param {string} cursor
 */
const pollPath = (path, cursor) => `${path}${path.includes("?") ? "&" : "?"}after=${cursor}`;

/**
 * Return a controller that is also aborted when `signal` is.
 * @param {AbortSignal} signal
 */
function childOf(signal) {
  const child = new AbortController();
  if (signal.aborted) child.abort();
  signal.addEventListener("abort", () => child.abort(), { signal: child.signal });
  return child;
}

/**
 * Read one response to its end. Return its error, or null if it was complete.
 * @param {string} path
 * @param {AbortController} connection
 * @param {number} timeoutMs How long to wait for the first bytes.
 * @param {Listener["onEvent"]} onEvent
 */
async function read(path, connection, timeoutMs, onEvent) {
  let watchdog = setTimeout(() => connection.abort(), timeoutMs);
  try {
    const response = await fetch(path, {
      headers: commonHeaders,
      signal: connection.signal,
      cache: "no-store",
    });
    if (!response.ok || !response.body) return await errorFrom(response);
    const reader = response.body.getReader();
    const decoder = new TextDecoder();
    let buffer = "";
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(watchdog);
      watchdog = setTimeout(() => connection.abort(), STALL_TIMEOUT_MS);
      const { events, rest } = parseEvents(buffer + decoder.decode(chunk.value, { stream: true }));
      buffer = rest;
      for (const { name, data } of events) {
        const payload = JSON.parse(data);
        // An error event has no HTTP status, so it counts as transient. If the error is in fact permanent, the
        // reconnection fails with an HTTP status, which stops the retries.
        if (name === "error") return new ApiError(payload.error ?? payload);
        onEvent(name, payload);
      }
    }
    return null;
  } catch {
    return new ApiError();
  } finally {
    clearTimeout(watchdog);
    connection.abort();
  }
}
