"use strict";
// Benchmark driver for bee-queue. It enqueues with `saveAll` and runs a worker with a concurrency of 100.

const Queue = require("bee-queue");
const { PAYLOAD, URL, counting, serve, timed } = require("./protocol.cjs");

const BATCH_SIZE = 1000;
const CONCURRENCY = 100;

const open = (isWorker) =>
  new Queue("bench", {
    redis: { url: URL },
    isWorker,
    getEvents: false,
    sendEvents: false,
    storeJobs: false,
    removeOnSuccess: true,
  });

const fill = async (jobs) => {
  const queue = await open(false).ready();
  const took = await timed(async () => {
    for (let at = 0; at < jobs; at += BATCH_SIZE) {
      const count = Math.min(BATCH_SIZE, jobs - at);
      await queue.saveAll(Array.from({ length: count }, () => queue.createJob(PAYLOAD)));
    }
  });
  await queue.close();
  return took;
};

const drain = async (jobs) => {
  await fill(jobs);
  const { one, all } = counting(jobs);
  const queue = await open(true).ready();
  queue.process(CONCURRENCY, one);
  const took = await all;
  await queue.close();
  return took;
};

serve({ enqueue: fill, drain });
