"use strict";
// BullMQ: `addBulk` for jobs and flows, and a worker with a concurrency of 100.

const { FlowProducer, Queue, Worker } = require("bullmq");
const Redis = require("ioredis");
const { PAYLOAD, URL, counting, serve, timed } = require("./protocol.cjs");

const CALL = 1000;
const AT_ONCE = 100;
const CHILDREN = 10;

const dial = () => new Redis(URL, { maxRetriesPerRequest: null });

const fill = async (jobs) => {
  const connection = dial();
  const queue = new Queue("bench", { connection, defaultJobOptions: { removeOnComplete: true } });
  await queue.waitUntilReady();
  const took = await timed(async () => {
    for (let at = 0; at < jobs; at += CALL) {
      const some = Math.min(CALL, jobs - at);
      await queue.addBulk(Array.from({ length: some }, () => ({ name: "noop", data: PAYLOAD })));
    }
  });
  await queue.close();
  connection.disconnect();
  return took;
};

const grow = async (jobs) => {
  const connection = dial();
  const producer = new FlowProducer({ connection });
  const job = { name: "noop", queueName: "bench", data: PAYLOAD, opts: { removeOnComplete: true } };
  const flow = { ...job, children: Array.from({ length: CHILDREN }, () => job) };
  const flows = Math.floor(jobs / (CHILDREN + 1));
  const took = await timed(async () => {
    for (let at = 0; at < flows; at += CALL / 10) {
      await producer.addBulk(Array.from({ length: Math.min(CALL / 10, flows - at) }, () => flow));
    }
  });
  await producer.close();
  connection.disconnect();
  return took;
};

const work = async (jobs) => {
  const { one, all } = counting(jobs);
  const connection = dial();
  const worker = new Worker("bench", one, { connection, concurrency: AT_ONCE });
  const took = await all;
  await worker.close();
  connection.disconnect();
  return took;
};

const drain = async (jobs) => {
  await fill(jobs);
  return work(jobs);
};

const finish = async (jobs) => {
  await grow(jobs);
  return work(Math.floor(jobs / (CHILDREN + 1)) * (CHILDREN + 1));
};

const extend = async (jobs) => {
  await fill(jobs);
  const connection = dial();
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

serve({ enqueue: fill, drain, extend, flows: grow, drain_flows: finish });
