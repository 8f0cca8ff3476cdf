/** Submit guesses. Each keeps one Idempotency-Key through retries and reloads, so it counts exactly once. */

import { t } from "../i18n.js";
import { completed, draftFrom, emptyDraft } from "../logic/draft.js";
import { findGuess, ownGuesses, scored } from "../logic/snapshots.js";
import { ApiError, request } from "../net/api.js";
import { resultWaitMs } from "../net/load.js";
import { backOff, isLongLimit, retry } from "../net/retry.js";
import { load, save } from "../platform/storage.js";
import { haptic } from "../platform/telegram.js";
import { state, update } from "../state.js";
import { announce, shake } from "../ui/effects.js";
import { refuse } from "./compose.js";
import { isMaintenance, report, toast } from "./feedback.js";
import { setDraft } from "./notebook.js";
import { reloadGame } from "./sync.js";

/** @import { Outgoing } from "../logic/snapshots.js" */
/** @import { Game } from "../types.js" */

const DOUBLE_TAP_MS = 600;

let submittedAt = Number.NEGATIVE_INFINITY;

/**
 * Whether the player has a guess left, counting those in flight.
 * @param {Game} game
 */
export function canGuess(game) {
  return game.playing && ownGuesses(game, state.outbox).length < game.limit;
}

/**
 * Whether a guess may still be on its way to the server. If so, the next guess must wait, to keep guesses in order.
 * @param {Game} game
 */
export function isSending(game) {
  return state.outbox.some(
    (each) => each.gameId === game.id && !each.accepted && !findGuess(game.guesses, each.symbols),
  );
}

export function submit() {
  const { game } = state;
  if (!game || !canGuess(game)) return;
  const symbols = completed(state.draft);
  const earlier = symbols && findGuess(ownGuesses(game, state.outbox), symbols);
  if (!symbols || earlier) {
    if (performance.now() - submittedAt < DOUBLE_TAP_MS) return;
    return refuse(earlier ? t("already-tried", { number: earlier.number }) : t("draft-incomplete"));
  }
  if (isSending(game)) return refuse(t("still-sending"));

  submittedAt = performance.now();
  const guess = { gameId: game.id, key: randomKey(), symbols, accepted: false };
  haptic("light");
  setOutbox([...state.outbox, guess]);
  setDraft(emptyDraft(state.notes.locked));
  update({ noting: false, toast: null, formerRoom: null });
  deliver(guess);
}

/** Resend the guesses that were still unacknowledged when the page was last closed or lost its access. */
export function resumeSendingGuesses() {
  update({ outbox: load("outbox", []) });
  for (const guess of state.outbox) deliver(guess);
}

/** @param {Outgoing} guess */
async function deliver(guess) {
  const { gameId, key, symbols } = guess;
  const send = () => request("POST", `api/games/${gameId}/guesses`, { symbols }, { "Idempotency-Key": key });
  try {
    await retry(send, (error, failures) => {
      if (isLongLimit(error)) toast(t("wait-text"));
      else if (failures === 1) announce(t("still-sending"));
      if (isMaintenance(error)) update({ connection: "maintenance" });
      else if (error.reason === "unreachable") update({ connection: "offline" });
      return true;
    });
    update({ connection: "online" });
    setOutbox(state.outbox.map((each) => (each.key === key ? { ...each, accepted: true } : each)));
    awaitResult(guess);
  } catch (error) {
    update({ connection: "online" });
    if (error instanceof ApiError && error.unidentified) return report(error); // the guess stays saved
    discard(guess);
    if (state.game?.id !== gameId) return;
    setDraft(draftFrom(symbols, state.notes.locked));
    shake(".slots");
    report(error);
  }
}

/**
 * Poll for the result if the stream is slow to deliver it, for example because its connection has silently died.
 * @param {Outgoing} guess
 */
async function awaitResult(guess) {
  const waiting = () =>
    state.game?.id === guess.gameId &&
    !state.problem &&
    !state.game.ending &&
    !findGuess(scored(state.game), guess.symbols);
  for (let attempt = 1; waiting(); attempt++) {
    await backOff(attempt, resultWaitMs(attempt));
    if (waiting()) await reloadGame(guess.gameId);
  }
  discard(guess);
}

/** @param {Outgoing} guess */
function discard({ key }) {
  setOutbox(state.outbox.filter((each) => each.key !== key));
}

/** @param {Outgoing[]} outbox */
function setOutbox(outbox) {
  update({ outbox });
  save(
    "outbox",
    outbox.filter(({ accepted }) => !accepted),
  );
}

function randomKey() {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) =>
    byte.toString(16).padStart(2, "0"),
  ).join("");
}
