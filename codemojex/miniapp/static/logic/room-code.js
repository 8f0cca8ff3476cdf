/** Read a room code from text that the player has pasted. */

const MAX_LENGTH = 32; // the server refuses a longer code without saying that it found no such room

/**
 * Return the code in an invitation link or a sentence. Otherwise return the letters and digits of the whole text,
 * which may be a code with spaces in it.
 * @param {string} text
 */
export function findRoomCode(text) {
  const words = text.match(/[a-z\d]+/gi) ?? [];
  const linked = /=r_([a-z\d]+)/i.exec(text)?.[1];
  const code = linked ?? words.find((word) => /^(?=.*\d)(?=.*\D).{6}$/.test(word)) ?? words.join("");
  return code.slice(0, MAX_LENGTH);
}
