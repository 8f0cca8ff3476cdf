/** Parse a `text/event-stream`. `EventSource` would do this, but it cannot send an Authorization header. */

/**
 * Split received text into complete events and the incomplete rest. Comments are dropped.
 * @param {string} text
 * @returns {{ events: { name: string, data: string }[], rest: string }}
 */
export function parseEvents(text) {
  const blocks = text.split(/\r?\n\r?\n/);
  const rest = blocks.pop() ?? "";
  const events = blocks.map((block) => ({ name: field(block, "event"), data: field(block, "data") }));
  return { events: events.filter(({ data }) => data), rest };
}

/**
 * @param {string} block
 * @param {string} name
 */
function field(block, name) {
  return block
    .split(/\r?\n/)
    .filter((line) => line.startsWith(`${name}:`))
    .map((line) => line.slice(name.length + 1).trimStart())
    .join("\n");
}
