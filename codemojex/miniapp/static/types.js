/**
 * The JSON objects of the API, whose routes are in docs/contributing/miniapp-api.md. Times are ISO 8601 in UTC.
 * Only the type checker loads this file.
 */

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
 * @property {string | null} closes_at When a daily closes.
 * @property {boolean} playing Whether the player can still guess.
 * @property {Guess[]} guesses The player's own.
 * @property {FeedEntry[]} feed A group's latest guesses.
 * @property {Player[]} players The leaders of a shared game.
 * @property {string[]} hints
 * @property {(number | null)[]} hint_positions Counted from 1. Null for a hint that was stored without a position.
 * @property {number} hints_left
 * @property {boolean} offers_hint No hint was taken, and the last guess is the third to contradict an earlier result.
 * @property {Notes} notes They are private, and the rules ignore them.
 * @property {{ votes: number, needed: number, voted: boolean } | null} vote
 * @property {{ name: string, cracked: boolean | null, guesses: number | null, hints: number | null } | null} rival
 * @property {Ending | null} ending Set if the game is over, or the player has finished the daily.
 */

/**
 * @typedef {object} Ending
 * @property {"cracked" | "gave_up" | "clock" | "out_of_guesses" | "day_over" | "moved" | "replaced"} reason
 * @property {boolean} won
 * @property {string | null} winner
 * @property {string[]} secret
 * @property {{ value: number, change: number } | null} rating
 * @property {number | null} par The target number of guesses. Null in a group's game and in blind mode.
 * @property {number} streak The player's current streak in the daily.
 * @property {string | null} next_level The level to suggest after a solo win within par.
 * @property {string | null} easier_level The level to suggest after a solo loss.
 * @property {DailyResult | null} daily
 * @property {Duel | null} duel
 * @property {boolean} can_review
 * @property {boolean} can_share
 * @property {boolean} can_rematch
 */

/**
 * @typedef {object} DailyResult
 * @property {number} best_streak
 * @property {number} streak
 * @property {number} players
 * @property {number | null} rank
 * @property {string | null} next_at
 * @property {boolean} reminder
 */

/** @typedef {{ cracked: boolean, guesses: number, hints: number }} DuelSide */
/** @typedef {{ mine: DuelSide, theirs: DuelSide, score: { wins: number, losses: number, draws: number } }} Duel */

/**
 * @typedef {object} Rivalry
 * @property {string} name
 * @property {number} game_id The latest duel, which a request for a rematch names.
 * @property {Duel} duel
 * @property {boolean} challenger The player sent that code, so the duel ended in their absence.
 * @property {"yours" | "theirs" | null} turn Who has a code waiting. If null, either may start a rematch.
 */

/** @typedef {{ key: string, name: string }} Contact A key is valid only for the player who received it. */

/**
 * @typedef {object} FriendResult
 * @property {string | null} key Null in the player's own row, like the name.
 * @property {string | null} name
 * @property {boolean} you
 * @property {"cracked" | "missed" | "playing" | "not_started"} progress
 * @property {number | null} guesses
 * @property {number} hints
 * @property {boolean} leading A hint counts as a guess.
 * @property {number} days_won Since Monday. Today counts once everyone has finished.
 */

/**
 * @typedef {object} Friends
 * @property {string} day
 * @property {number} limit
 * @property {FriendResult[]} results The player and their friends, best first. Empty without friends.
 * @property {{ guesses: number | null, players: number }[] | null} distribution
 *   Of all players. Null until the player has finished.
 * @property {Contact[]} received The latest five requests.
 * @property {Contact[]} sent
 * @property {Contact[]} suggestions Up to five rivals and room members.
 * @property {{ lines: string[], can_leave: boolean } | null} [contests]
 *   Sentences about the player's groups, and whether any lists them. Null until the player has finished.
 */

/**
 * @typedef {object} Room
 * @property {string} code
 * @property {string} link
 * @property {boolean} owner
 * @property {{ name: string, you: boolean }[]} members
 * @property {number | null} game_id The open game.
 * @property {{ game_id: number, winner: string | null, won: boolean } | null} [last_race]
 *   The game that ended last, if the player had joined by then. It stays while the next game is open.
 */

/**
 * @typedef {object} Daily
 * @property {string} day
 * @property {"new" | "playing" | "finished"} state
 * @property {boolean} opens_first Open the daily instead of the session's game.
 * @property {number} streak
 * @property {number | null} expired_game_id Until 01:00, yesterday's daily if it closed mid-game. Open that first.
 */

/**
 * @typedef {object} Session
 * @property {{ id: number, name: string }} player
 * @property {string | null} registered_at Null until the player first plays, and after they are forgotten.
 * @property {string} language
 * @property {boolean} learning Whether to show the tips for a first game.
 * @property {boolean} checks_drafts The `check` setting.
 * @property {Game | null} game The open game, or in a group launch the group's latest.
 * @property {Room | null} room
 * @property {Rivalry[]} rivals Up to five: those whose code is waiting, then the most recent.
 * @property {{ title: string } | null} group
 * @property {Daily} daily
 * @property {{ name: string, places: number, keys: number }[]} levels
 * @property {string[]} modes
 * @property {string} level With `mode` and `theme`, the default for a new game.
 * @property {string} mode
 * @property {{ name: string, symbols: string[] }[]} themes Each has four sample emojis.
 * @property {string} theme
 * @property {string} chat_link Opens the chat with the bot.
 * @property {{ kind: "solo" | "daily" | "challenge" | "room" | "game" | "rematch" | "group", code: string | null } | null} launch
 *   The code is the payload's friend token, challenge code, room code or game id.
 */

/**
 * @typedef {object} Review
 * @property {string} lesson
 * @property {number | null} skill
 * @property {number} luck
 * @property {{ symbols: string[], before: number, after: number, skill: number | null, luck: number, comment: string }[]} guesses
 */

/**
 * @typedef {object} Stats
 * @property {number} games
 * @property {number} cracked
 * @property {number | null} rating
 * @property {number} games_until_rated 0 once the rating is not provisional.
 * @property {{ guesses: number, games: number }[]} distribution The wins on all levels.
 * @property {number} streak
 * @property {number} best_streak
 * @property {{ level: string, games: number, distribution: { guesses: number, games: number }[] }[]} levels
 * @property {{ today: string, first_weekday: number, days: DayState[] }} calendar
 *   Monday is 0. The days run from the first daily finished in the last five weeks to today.
 */

/**
 * A "missed" day was played but not cracked. A day without play is "frozen" if the streak kept all its days, and
 * otherwise "skipped". Today is "open" until it is finished.
 * @typedef {"cracked" | "missed" | "skipped" | "frozen" | "open"} DayState
 */

/**
 * @typedef {object} Leaderboard
 * @property {string} period
 * @property {boolean} named Whether other players see this player's name.
 * @property {Ranking} points
 * @property {Ranking | null} ratings Null for today and the week.
 */

/** @typedef {{ rows: Row[], mine: Row | null }} Ranking The top ten, and the player's row if it is below them. */

/**
 * The name is null if another player has not agreed to show it. Rank 10001 stands for every later rank.
 * @typedef {{ rank: number, name: string | null, you: boolean, value: number }} Row
 */

/**
 * @typedef {object} Reminder
 * @property {boolean} enabled
 * @property {string} time HH:MM in `time_zone`.
 * @property {boolean} usual Whether the time follows when the player usually plays.
 * @property {string} time_zone DAILY_TZ until the player sets one. A zone that was set in the chat may be a fixed offset.
 */

/**
 * @typedef {object} Settings
 * @property {Option[]} options
 * @property {string} language A code, or "auto" to follow Telegram. The session has the resulting language.
 * @property {{ code: string, name: string }[]} languages
 * @property {boolean} named
 * @property {Reminder} reminder
 */

/**
 * @typedef {object} Option
 * @property {string} name
 * @property {string} title
 * @property {string} about
 * @property {string} value
 * @property {{ value: string, label: string }[]} choices
 * @property {string | null} on The value that turns a switch on, or null if the option is not a switch.
 */

/**
 * The body of texts/LANGUAGE.json.
 * @typedef {object} Strings
 * @property {string} language
 * @property {Record<string, string | Record<string, string>>} messages A template, or one for each plural form.
 * @property {Record<string, string>} symbols Display names, like the next three.
 * @property {Record<string, string>} levels
 * @property {Record<string, string>} modes
 * @property {Record<string, string>} themes
 * @property {Record<string, string>} mode_descriptions
 */

export {};
