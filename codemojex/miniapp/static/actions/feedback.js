/** Show toasts and error screens, and run requests whose failure must be reported to the player. */

import { t } from "../i18n.js";
import { ApiError, request } from "../net/api.js";
import { retryBriefly } from "../net/retry.js";
import { haptic } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce } from "../ui/effects.js";
import { forget } from "./account.js";

/** @import { ProblemKind } from "../state.js" */

const TOAST_MS = 4000;

/** @type {Record<string, ProblemKind>} Errors after which no request can succeed. */
const FATAL = {
  auth_missing: "broken", // the page sent the launch data, so a proxy has dropped it
  auth_invalid: "expired",
  auth_expired: "expired",
  forgotten: "forgotten",
  banned: "banned",
  not_a_member: "not-member",
  member_unrecognized: "unrecognized",
};

let toastTimer = 0;
/** @type {Promise<unknown>} The action that was enqueued last. */
let lastAction = Promise.resolve();

/** @param {string} text */
export function toast(text) {
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => update({ toast: null }), TOAST_MS);
  update({ toast: text });
  announce(text);
}

/** @param {ApiError} error */
export function isMaintenance(error) {
  return error.reason === "under_maintenance";
}

/**
 * @param {ApiError} error A transient error.
 * @returns {ProblemKind}
 */
export function outageKind(error) {
  if (error.limited) return "wait";
  if (error.full) return "busy";
  if (isMaintenance(error)) return "maintenance";
  if (error.reason === "membership_unknown") return "unrecognized";
  if (error.status) return "down";
  return navigator.onLine ? "unreachable" : "offline";
}

/**
 * Return the server's explanation, which is in the player's language, or else the cause as far as the page knows it.
 * @param {ApiError} error
 */
export function explain(error) {
  if (error.message || !error.transient) return error.message || t("failed");
  /** @type {Partial<Record<ProblemKind, string>>} */
  const causes = {
    offline: t("no-connection"),
    unreachable: t("failed-unreachable"),
    down: t("failed-down"),
    wait: t("failed-wait"),
  };
  return causes[outageKind(error)] ?? t("failed");
}

/**
 * If the error is fatal, show its screen and return true.
 * @param {ApiError} error
 */
export function reportIfFatal(error) {
  const kind = FATAL[error.reason];
  if (kind === "forgotten") forget();
  else if (kind) update({ problem: { kind, detail: error.message }, sheet: null });
  return kind !== undefined;
}

/** @param {unknown} error Anything but an `ApiError` is a bug, and is thrown again. */
export function report(error) {
  if (!(error instanceof ApiError)) throw error;
  if (reportIfFatal(error)) return;
  haptic("error");
  toast(explain(error));
}

/**
 * Run an action after the earlier ones, and report its failure. The page is marked busy until all have finished.
 * @param {() => Promise<unknown>} run
 */
export async function enqueue(run) {
  const action = lastAction.then(run, run).catch(report);
  lastAction = action;
  update({ busy: true });
  try {
    await action;
  } finally {
    if (lastAction === action) update({ busy: false });
  }
}

/**
 * Do the same unless the page is busy. Use this if an earlier action could make this one wrong, as by opening a game.
 * @param {() => Promise<unknown>} run
 */
export async function command(run) {
  if (!state.busy) await enqueue(run);
}

/**
 * Send a request that the player is waiting for, retrying transient errors for a few seconds only.
 * @template T
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<T>}
 */
export function call(method, path, body) {
  return retryBriefly(() => request(method, path, body));
}

/**
 * Return an error handler for a write whose response may have been lost. It throws the error again, unless the event
 * stream has shown that the write succeeded.
 * @param {() => boolean} isDone
 * @returns {(error: unknown) => null}
 */
export const unlessDone = (isDone) => (error) => {
  if (error instanceof ApiError && error.transient && isDone()) return null;
  throw error;
};
