/** Read a room code from text that the player has pasted. */

const CODE = /^[2-9A-HJKMNP-Z]{6}$/i;
const MAX_LENGTH = 32; // the server refuses a longer code without saying that it found no such room

/**
 * Return the code in an invitation link or a sentence, even if it is split as in "VNS TB6". If there is none, return
 * the letters and digits of the whole text, for the server to refuse.
 * @param {string} text
 */
export function findRoomCode(text) {
  const words = text.match(/[a-z\d]+/gi) ?? [];
  const linked = /=r_([a-z\d]+)/i.exec(text)?.[1];
  // Shorter runs come first, and the sort is stable, so a single word wins a tie.
  const runs = [1, 2, 3].flatMap((length) => words.map((_, at) => words.slice(at, at + length).join("")));
  const [likeliest] = runs.filter((run) => CODE.test(run)).sort((one, other) => rank(other) - rank(one));
  return (linked ?? likeliest ?? words.join("")).slice(0, MAX_LENGTH);
}

/**
 * A word such as "thanks" can be a code too. Prefer capitals, in which codes are shown, and then a digit.
 * @param {string} code
 */
const rank = (code) => 2 * Number(/^\d*[A-Z][A-Z\d]*$/.test(code)) + Number(/\d/.test(code));
