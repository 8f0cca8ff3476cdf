"use strict";
// Benchmark driver for BullMQ. It enqueues jobs and flows with `addBulk` and runs a worker with a concurrency of 100.

const { FlowProducer, Queue, Worker } = require("bullmq");
const Redis = require("ioredis");
const { PAYLOAD, URL, counting, serve, timed } = require("./protocol.cjs");

const BATCH_SIZE = 1000;
const CONCURRENCY = 100;
const CHILDREN = 10;

const connect = () => new Redis(URL, { maxRetriesPerRequest: null });

const fill = async (jobs) => {
  const connection = connect();
  const queue = new Queue("bench", { connection, defaultJobOptions: { removeOnComplete: true } });
  await queue.waitUntilReady();
  const took = await timed(async () => {
    for (let at = 0; at < jobs; at += BATCH_SIZE) {
      const count = Math.min(BATCH_SIZE, jobs - at);
      await queue.addBulk(Array.from({ length: count }, () => ({ name: "noop", data: PAYLOAD })));
    }
  });
  await queue.close();
  connection.disconnect();
  return took;
};

const fillFlows = async (jobs) => {
  const connection = connect();
  const producer = new FlowProducer({ connection });
  const job = { name: "noop", queueName: "bench", data: PAYLOAD, opts: { removeOnComplete: true } };
  const flow = { ...job, children: Array.from({ length: CHILDREN }, () => job) };
  const flows = Math.floor(jobs / (CHILDREN + 1));
  const took = await timed(async () => {
    for (let at = 0; at < flows; at += BATCH_SIZE / 10) {
      await producer.addBulk(Array.from({ length: Math.min(BATCH_SIZE / 10, flows - at) }, () => flow));
    }
  });
  await producer.close();
  connection.disconnect();
  return took;
};

const work = async (jobs) => {
  const { one, all } = counting(jobs);
  const connection = connect();
  const worker = new Worker("bench", one, { connection, concurrency: CONCURRENCY });
  const took = await all;
  await worker.close();
  connection.disconnect();
  return took;
};

const drain = async (jobs) => {
  await fill(jobs);
  return work(jobs);
};

const drainFlows = async (jobs) => {
  await fillFlows(jobs);
  return work(Math.floor(jobs / (CHILDREN + 1)) * (CHILDREN + 1));
};

const extend = async (jobs) => {
  await fill(jobs);
  const connection = connect();
  const worker = new Worker("bench", null, { connection });
  await worker.waitUntilReady();
  const ids = [];
  for (let at = 0; at < jobs; at += 1) {
    ids.push((await worker.getNextJob("mine")).id);
  }
  const tokens = ids.map(() => "mine");
  let lost;
  const took = await timed(async () => {
    lost = await worker.extendJobLocks(ids, tokens, 30000);
  });
  await worker.close(true);
  connection.disconnect();
  if (lost.length) throw new Error(`${lost.length} locks were lost`);
  return took;
};

serve({ enqueue: fill, drain, extend, flows: fillFlows, drain_flows: drainFlows });
