/** Retries with exponential backoff. Every API write is safe to retry. */

import { onResume } from "../platform/lifecycle.js";
import { ApiError } from "./api.js";

const FIRST_DELAY_MS = 400;
const MAX_DELAY_MS = 8000;
const MAX_WAIT_MS = 4000;

/** @type {Set<() => void>} The functions that end the current waits. */
const waits = new Set();

/** End every wait, so that the failed requests are sent again at once. */
export function retryNow() {
  for (const finish of [...waits]) finish();
}

onResume(retryNow);

/**
 * Wait before the next attempt. The wait ends early if the player returns to the app or the network reconnects.
 * @param {number} failures The number of consecutive failures, at least 1.
 * @param {number} atLeastMs
 * @returns {Promise<void>}
 */
export function backOff(failures, atLeastMs = 0) {
  const jittered = Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** (failures - 1)) * (0.5 + Math.random() / 2);
  return new Promise((resolve) => {
    const timer = setTimeout(finish, Math.max(jittered, atLeastMs));
    waits.add(finish);
    function finish() {
      clearTimeout(timer);
      waits.delete(finish);
      resolve();
    }
  });
}

/**
 * Return how long to wait at least after an error. A full server gives a whole crowd the same `Retry-After`, so each
 * page adds a random share to it. Otherwise they would all return together.
 * @param {ApiError} error
 */
export const minimumWaitMs = (error) => error.retryAfterMs * (error.full ? 1 + Math.random() : 1);

/**
 * Call `send` until it succeeds or fails with a permanent error.
 * @template T
 * @param {() => Promise<T>} send
 * @param {(error: ApiError, failures: number) => boolean} shouldRetry Called after each transient error.
 * @returns {Promise<T>}
 */
export async function retry(send, shouldRetry = () => true) {
  for (let failures = 1; ; failures++) {
    try {
      return await send();
    } catch (error) {
      if (!(error instanceof ApiError && error.transient && shouldRetry(error, failures))) throw error;
      await backOff(failures, minimumWaitMs(error));
    }
  }
}

/**
 * Retry for a few seconds at most. Use this for requests that the player is waiting for.
 * @template T
 * @param {() => Promise<T>} send
 */
export function retryBriefly(send) {
  const deadline = Date.now() + MAX_WAIT_MS;
  return retry(send, (error, failures) => failures < 4 && Date.now() + error.retryAfterMs < deadline);
}

/**
 * Return whether the error is a rate limit with a wait long enough that the player must be told about it.
 * @param {ApiError} error
 */
export const isLongLimit = (error) => error.limited && error.retryAfterMs >= MAX_WAIT_MS;
