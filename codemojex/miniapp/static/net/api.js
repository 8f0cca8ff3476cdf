/** Requests to the game's HTTP API. */

import { initData } from "../platform/telegram.js";
import { recordResponseTime } from "./load.js";

const TIMEOUT_MS = 10_000;

/** Sent with every API request. */
export const commonHeaders = { Authorization: `tma ${initData}`, "Accept-Language": "" };

export class ApiError extends Error {
  /**
   * @param {{ reason?: string, message?: string, game_id?: number }} error The API's error object; empty if there was none.
   * @param {number} status 0 if no response arrived.
   * @param {number} retryAfterMs
   */
  constructor(
    { reason = "unreachable", message = "", game_id: gameId = 0 } = {},
    status = 0,
    retryAfterMs = 0,
  ) {
    super(message);
    this.reason = reason;
    /** The race that a `leaves_race` error is about. */
    this.gameId = gameId;
    this.status = status;
    this.retryAfterMs = retryAfterMs;
    /** Whether the request was rate limited. */
    this.limited = status === 429;
    /** Whether the server has no room for this player yet. */
    this.full = reason === "server_full";
    /** Whether the server could not tell who the player is. The request can succeed later, as after a new launch. */
    this.unidentified = status === 401 || reason === "member_unrecognized";
    /** Whether the request should be sent again. A proxy's own 403 or 404 says nothing about the game. */
    this.transient = reason === "unreachable" || [0, 408, 429].includes(status) || status >= 500;
  }
}

/**
 * Convert a failed response to an `ApiError`. The response may come from a proxy, so its body may not be JSON.
 * @param {Response} response
 */
export async function errorFrom(response) {
  const body = await response.json().catch(() => null);
  return new ApiError(body?.error, response.status, Number(response.headers.get("Retry-After")) * 1000 || 0);
}

let clockOffsetMs = 0;

/**
 * Return the milliseconds until `time`, measured by the server's clock because the phone's clock may be wrong.
 * @param {string} time
 */
export function msUntil(time) {
  return Date.parse(time) - Date.now() - clockOffsetMs;
}

/**
 * Send one request and return its JSON body, or null if it has none.
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @param {Record<string, string>} [headers]
 * @returns {Promise<T>}
 * @throws {ApiError}
 */
export async function request(method, path, body, headers = {}) {
  const early = window.earlyRequest?.path === path ? window.earlyRequest : undefined;
  if (early) window.earlyRequest = undefined;
  const timeout = early?.controller ?? new AbortController();
  const timer = setTimeout(() => timeout.abort(), TIMEOUT_MS);
  const authenticated = path.startsWith("api/");
  const startedAt = Date.now();

  async function send() {
    const response = await fetch(path, {
      method,
      headers: {
        ...(authenticated && commonHeaders),
        ...(body && { "Content-Type": "application/json" }),
        ...headers,
      },
      body: body ? JSON.stringify(body) : null,
      signal: timeout.signal,
    });
    return { response, receivedAt: Date.now() };
  }

  try {
    const { response, receivedAt } = await (early?.arrival ?? send());
    if (!response.ok) throw await errorFrom(response);
    const offsetMs = Date.parse(response.headers.get("Date") ?? "") - receivedAt;
    // The Date header is rounded to seconds, so a small offset is noise.
    if (authenticated) clockOffsetMs = Math.abs(offsetMs) > 3000 ? offsetMs : 0;
    return JSON.parse((await response.text()) || "null");
  } catch (error) {
    throw error instanceof ApiError ? error : new ApiError();
  } finally {
    clearTimeout(timer);
    if (authenticated) recordResponseTime(path, Date.now() - startedAt);
  }
}
