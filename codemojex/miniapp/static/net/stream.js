/** The event stream client. Every connection starts with full snapshots, so no change is lost by reconnecting. */

import { parseEvents } from "../logic/events.js";
import { ApiError, commonHeaders, errorFrom } from "./api.js";
import { backOff } from "./retry.js";

const CONNECT_TIMEOUT_MS = 10_000;
const STALL_TIMEOUT_MS = 35_000; // the server sends a ping every 15 seconds
const STABLE_AFTER_MS = 5000;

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
  let connection = new AbortController();
  let closed = false;

  async function run() {
    let failures = 0;
    while (!closed) {
      connection = new AbortController();
      const startedAt = Date.now();
      const error = await read(path, connection, onEvent);
      if (closed) return;
      onError(error);
      if (!error.transient) return;
      failures = Date.now() - startedAt > STABLE_AFTER_MS ? 1 : failures + 1;
      await backOff(failures, error.retryAfterMs);
    }
  }

  run();
  return () => {
    closed = true;
    connection.abort();
  };
}

/**
 * Read one connection to its end, and return the reason why it ended.
 * @param {string} path
 * @param {AbortController} connection
 * @param {Listener["onEvent"]} onEvent
 */
async function read(path, connection, onEvent) {
  let watchdog = setTimeout(() => connection.abort(), CONNECT_TIMEOUT_MS);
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
    return new ApiError();
  } catch {
    return new ApiError();
  } finally {
    clearTimeout(watchdog);
    connection.abort();
  }
}
