/** Track how slowly the server answers, so that the page sends it fewer optional requests while it is overloaded. */

const SLOW_MS = 1000;
const FORGET_AFTER_MS = 30_000;
const PATIENCE = 4; // a result takes several steps on the server, and each waits about as long as a request
const PROBE_AFTER_MS = 600;
// The probe must be answered before the stream's connection times out.
const MAX_PROBE_AFTER_MS = 8000;
const RESULT_WAIT_MS = 3000;
const MAX_RESULT_WAIT_MS = 15_000;

/** The routes that wait for the coach or for Telegram, and so say nothing about the server's load. */
const SLOW_ROUTES = /\/(review|share)$/;

let latest = { tookMs: 0, at: 0 };

/**
 * Record how long an API request took to be answered or to fail.
 * @param {string} path
 * @param {number} tookMs
 */
export function recordResponseTime(path, tookMs) {
  if (!SLOW_ROUTES.test(path)) latest = { tookMs, at: Date.now() };
}

const responseMs = () => (Date.now() - latest.at < FORGET_AFTER_MS ? latest.tookMs : 0);

export const isServerSlow = () => responseMs() >= SLOW_MS;

/** Return how long to wait for a stream's first snapshots before suspecting a proxy that buffers them. */
export const probeWaitMs = () =>
  Math.min(MAX_PROBE_AFTER_MS, Math.max(PROBE_AFTER_MS, PATIENCE * responseMs()));

/**
 * Return how long to wait for the stream to deliver a result before asking for it.
 * @param {number} attempt 1 for the first request.
 */
export function resultWaitMs(attempt) {
  return Math.min(MAX_RESULT_WAIT_MS, Math.max(RESULT_WAIT_MS * 2 ** (attempt - 1), PATIENCE * responseMs()));
}
