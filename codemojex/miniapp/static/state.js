/** The page's state. Actions change it with `update`, and views are functions of it. */

/** @import { Draft } from "./logic/draft.js" */
/** @import { Outgoing } from "./logic/snapshots.js" */
/** @import { Contact, Friends, Game, Notes, Review, Room, Session, Settings, Stats } from "./types.js" */

/** @typedef {"friends" | "manage-friends" | "remove-friend" | "replace-link"} FriendsSheet */
/** @typedef {FriendsSheet | "games" | "levels" | "menu" | "help" | "stats" | "settings" | "rivals" | "hint" | "give-up" | "replace" | "leave" | "leave-race" | "start-chat"} Sheet */
/** @typedef {"outside" | "expired" | "banned" | "maintenance" | "not-member" | "unrecognized" | "link" | "gone" | "forgotten" | "offline" | "unreachable" | "down" | "broken" | "wait" | "busy"} ProblemKind */
/** @typedef {{ level?: string, mode?: string, theme?: string }} GameOptions */

const initial = {
  session: /** @type {Session | null} */ (null),
  room: /** @type {Room | null} */ (null),
  /** The code of the room that the player has just lost their place in, until they have read about it. */
  formerRoom: /** @type {string | null} */ (null),
  /** The server's question whether to leave a race, and the action that does so. */
  raceQuestion: /** @type {{ text: string, confirm: () => void } | null} */ (null),
  game: /** @type {Game | null} */ (null),
  stats: /** @type {Stats | "failed" | null} */ (null),
  /** The level that the stats chart shows, if the player has picked one. */
  statsLevel: /** @type {string | null} */ (null),
  settings: /** @type {Settings | "failed" | null} */ (null),
  friends: /** @type {Friends | "failed" | null} */ (null),
  /** The keys of the other players in the finished game, which match those in `friends`. */
  opponents: /** @type {string[]} */ ([]),
  /** The sender of the link that opened the daily, until the player agrees to compare with them. */
  inviter: /** @type {{ token: string, name: string } | null} */ (null),
  /** Whether the player has closed that offer on the board. The ending repeats it. */
  offerDismissed: false,
  friendToRemove: /** @type {Contact | null} */ (null),
  review: /** @type {Review | "loading" | "failed" | null} */ (null),
  /** The daily reminder setting that the player just chose. Unless null, it overrides the game snapshot's value. */
  reminder: /** @type {boolean | null} */ (null),

  draft: /** @type {Draft} */ ({ slots: [], selected: null }),
  notes: /** @type {Notes} */ ({ crossed_out: [], locked: [] }),
  outbox: /** @type {Outgoing[]} */ ([]),
  /** Whether notes mode is on, in which taps cross out or lock emojis instead of editing the draft. */
  noting: false,
  /** Whether a group game shows only the player's own guesses. */
  onlyMine: false,
  tips: false,
  /** The ids of the duels whose result the player has seen in the list of rivals. */
  seenDuels: /** @type {number[]} */ ([]),
  /** The id of the latest race whose result the player has seen. */
  seenRace: 0,
  /** The game and vote count at which the player dismissed the vote banner. The next vote shows it again. */
  dismissedVote: "",
  /** The id of the game in which the player dismissed the offer of a hint. */
  dismissedHintOffer: 0,

  screen: /** @type {"loading" | "board" | "ending" | "room" | "group"} */ ("loading"),
  sheet: /** @type {Sheet | null} */ (null),
  /** If set, an error screen is shown instead of `screen`. */
  problem: /** @type {{ kind: ProblemKind, detail?: string } | null} */ (null),
  toast: /** @type {string | null} */ (null),
  /** What the player has picked for the next game. */
  options: /** @type {GameOptions} */ ({}),
  connection: /** @type {"online" | "offline" | "maintenance"} */ ("online"),
  /** How long the connection has been lost, or a guess has been unsent. Null for the first few seconds. */
  outage: /** @type {"noticeable" | "long" | null} */ (null),
  /** Whether a command is waiting for the server. */
  busy: false,
  celebrating: false,
};

/** @type {Readonly<typeof initial>} */
export const state = initial;

let render = () => {};
let scheduled = false;

/** @param {() => void} listener Runs once after each batch of updates. */
export function onUpdate(listener) {
  render = listener;
}

/** @param {Partial<typeof initial>} changes */
export function update(changes) {
  Object.assign(initial, changes);
  if (scheduled) return;
  scheduled = true;
  queueMicrotask(() => {
    scheduled = false;
    render();
  });
}
