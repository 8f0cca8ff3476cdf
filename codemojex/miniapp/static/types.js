/** The API's response types, as documented in docs/contributing/miniapp-api.md. Only the type checker loads this file. */

/**
 * A field is null if the mode hides it or the guess is not scored yet.
 * @typedef {{ exact: number | null, misplaced: number | null, points: number | null }} Score
 */

/** @typedef {Score & { id: string, number: number, symbols: string[], pending: boolean, late: boolean }} Guess */
/** @typedef {Score & { name: string, you: boolean, symbols: string[] }} FeedEntry */
/** @typedef {Score & { name: string, you: boolean, guesses: number, rank: number | null }} Player */
/** @typedef {{ crossed_out: string[], locked: (string | null)[] }} Notes */

/**
 * @typedef {object} Game
 * @property {number} id
 * @property {"solo" | "daily" | "challenge" | "room" | "group"} kind
 * @property {string} level
 * @property {string} mode
 * @property {string} theme
 * @property {(keyof Score)[]} reveals
 * @property {number} places
 * @property {string[]} keys
 * @property {number} limit
 * @property {string} fingerprint
 * @property {string | null} day
 * @property {string | null} closes_at
 * @property {boolean} playing
 * @property {Guess[]} guesses
 * @property {FeedEntry[]} feed
 * @property {Player[]} players
 * @property {string[]} hints
 * @property {(number | null)[]} hint_positions
 * @property {number} hints_left
 * @property {Notes} notes
 * @property {{ votes: number, needed: number, voted: boolean } | null} vote
 * @property {{ name: string, cracked: boolean | null, guesses: number | null, hints: number | null } | null} rival
 * @property {Ending | null} ending
 */

/**
 * @typedef {object} Ending
 * @property {"cracked" | "gave_up" | "clock" | "out_of_guesses" | "day_over" | "moved" | "replaced"} reason
 * @property {boolean} won
 * @property {string | null} winner
 * @property {string[]} secret
 * @property {number | null} par
 * @property {number} streak
 * @property {string | null} next_level
 * @property {string | null} easier_level
 * @property {DailyResult | null} daily
 * @property {Duel | null} duel
 * @property {boolean} can_review
 * @property {boolean} can_share
 * @property {boolean} can_rematch
 */

/**
 * @typedef {object} DailyResult
 * @property {number} best_streak
 * @property {string | null} next_at
 * @property {boolean} reminder
 */

/** @typedef {{ cracked: boolean, guesses: number, hints: number }} DuelSide */
/** @typedef {{ mine: DuelSide, theirs: DuelSide, score: { wins: number, losses: number, draws: number } }} Duel */

/**
 * @typedef {object} Rivalry
 * @property {string} name
 * @property {number} game_id
 * @property {Duel} duel
 * @property {boolean} challenger
 * @property {"yours" | "theirs" | null} turn
 */

/** @typedef {{ key: string, name: string }} Contact */

/**
 * @typedef {object} FriendResult
 * @property {string | null} key
 * @property {string | null} name
 * @property {boolean} you
 * @property {"cracked" | "missed" | "playing" | "not_started"} progress
 * @property {number | null} guesses
 * @property {number} hints
 * @property {boolean} leading
 * @property {number} days_won
 */

/**
 * @typedef {object} Friends
 * @property {string} day
 * @property {number} limit
 * @property {FriendResult[]} results
 * @property {{ guesses: number | null, players: number }[] | null} distribution
 * @property {Contact[]} received
 * @property {Contact[]} sent
 * @property {Contact[]} suggestions
 * @property {{ lines: string[], can_leave: boolean } | null} [contests]
 */

/**
 * @typedef {object} Room
 * @property {string} code
 * @property {string} link
 * @property {boolean} owner
 * @property {{ name: string, you: boolean }[]} members
 * @property {number | null} game_id
 * @property {{ game_id: number, winner: string | null, won: boolean } | null} [last_race]
 */

/**
 * @typedef {object} Daily
 * @property {string} day
 * @property {"new" | "playing" | "finished"} state
 * @property {boolean} opens_first
 * @property {number} streak
 * @property {number | null} expired_game_id
 */

/**
 * @typedef {object} Session
 * @property {{ id: number, name: string }} player
 * @property {string | null} registered_at
 * @property {string} language
 * @property {boolean} learning
 * @property {boolean} checks_drafts
 * @property {Game | null} game
 * @property {Room | null} room
 * @property {Rivalry[]} rivals
 * @property {{ title: string } | null} group
 * @property {Daily} daily
 * @property {{ name: string, places: number, keys: number }[]} levels
 * @property {string[]} modes
 * @property {string} level
 * @property {string} mode
 * @property {{ name: string, symbols: string[] }[]} themes
 * @property {string} theme
 * @property {string} chat_link
 * @property {{ kind: "solo" | "daily" | "challenge" | "room" | "game" | "rematch" | "group", code: string | null } | null} launch
 */

/**
 * @typedef {object} Review
 * @property {string} lesson
 * @property {number | null} skill
 * @property {number} luck
 * @property {{ symbols: string[], before: number, after: number, comment: string }[]} guesses
 */

/**
 * @typedef {object} Stats
 * @property {number} games
 * @property {number} cracked
 * @property {number} streak
 * @property {number} best_streak
 * @property {{ level: string, games: number, distribution: { guesses: number, games: number }[] }[]} levels
 * @property {{ today: string, first_weekday: number, days: DayState[] }} calendar
 */

/** @typedef {"cracked" | "missed" | "skipped" | "frozen" | "open"} DayState */

/** @typedef {{ enabled: boolean, time: string, usual: boolean, time_zone: string }} Reminder */
/** @typedef {{ options: Option[], reminder: Reminder }} Settings */

/**
 * @typedef {object} Option
 * @property {string} name
 * @property {string} title
 * @property {string} about
 * @property {string} value
 * @property {{ value: string, label: string }[]} choices
 * @property {string | null} on
 */

/**
 * @typedef {object} Strings
 * @property {string} language
 * @property {Record<string, string | Record<string, string>>} messages
 * @property {Record<string, string>} symbols
 * @property {Record<string, string>} levels
 * @property {Record<string, string>} modes
 * @property {Record<string, string>} themes
 * @property {Record<string, string>} mode_descriptions
 */

export {};
