"use strict";
// The JSON lines protocol and timing helpers shared by the JavaScript drivers. protocol.py is the Python equivalent.

const readline = require("node:readline");

exports.URL = process.argv[2];
exports.PAYLOAD = "x".repeat(100);

/** Return a handler that counts jobs, and a promise of the seconds from the first job to the last. */
exports.counting = (jobs) => {
  let done = 0;
  let began;
  let resolveAll;
  const all = new Promise((resolve) => {
    resolveAll = resolve;
  });
  const one = async () => {
    done += 1;
    if (done === 1) began = performance.now();
    if (done === jobs) resolveAll((performance.now() - began) / 1000);
  };
  return { one, all };
};

/** Run `work` and return its duration in seconds. */
exports.timed = async (work) => {
  const began = performance.now();
  await work();
  return (performance.now() - began) / 1000;
};

/** Answer requests until stdin closes. Each operation takes a number of jobs and resolves to seconds. */
exports.serve = async (operations) => {
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    let answer;
    if (!(request.do in operations)) {
      answer = { missing: "unsupported operation" };
    } else {
      try {
        answer = { seconds: await operations[request.do](request.jobs) };
      } catch (error) {
        console.error(error);
        answer = { error: String(error) };
      }
    }
    process.stdout.write(`${JSON.stringify(answer)}\n`);
  }
  process.exit(0);
};
