--[[
dead_requeue: return a dead job to its lane or to pending, with all attempts available again. Its history is kept.

A parent with unfinished children goes back to waiting for them, so its dead children must be requeued too.

KEYS   1 dead       zset    dead jobs, all at score 0
       2 row        hash    the job
       3 base       string  emq:{q}:
ARGV   1 id         string
BUILT  job:<id>:dependencies string how many children it still waits for
       job:<id>:failed hash child -> its reason; deleted, so that the child can fail the job again
       parents      zset    parents that wait for their children
       pending      zset    its destination if it has no group
       g:<group>:pending zset its destination if it has one
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a job became ready
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       de:<dedup>   string  its natural key, which it takes again if that is free
       journal:jobs:<minute> hash how many of a task's jobs that died in that minute have been requeued
REPLY  1                    requeued
       0                    no row
       EMQSTATE             it is not dead
       EMQFLOW              it lost a required child, or its flow was cancelled
FULL   runs: it serves existing work
]]
local dead, row, base = KEYS[1], KEYS[2], KEYS[3]
local id = ARGV[1]

-- include: branded
-- include: claimable
-- include: counter
-- include: note_requeue

local job = redis.call('HMGET', row, 'attempts', 'group', 'dedup', 'abandoned', 'dead_at')
local attempts, group, dedup = job[1], job[2], job[3]
if not attempts then
  return 0
end
if not redis.call('ZSCORE', dead, id) then
  return redis.error_reply('EMQSTATE the job is not dead')
end
if job[4] then
  return redis.error_reply('EMQFLOW the job cannot be requeued because ' .. job[4] .. '; enqueue a new flow instead')
end
group = group and is_branded(group) and group
-- ZCARD also fails on a wrong type before any write.
local depth = redis.call('ZCARD', group and base .. 'g:' .. group .. ':pending' or base .. 'pending')

-- include: ignore_full
if (children_left(base, id) or 0) > 0 then
  redis.call('ZADD', base .. 'parents', 0, id)
  redis.call('HSET', row, 'state', 'awaiting_children')
  redis.call('HDEL', row, 'last_error', 'traceback', 'dead_at')
  redis.call('DEL', base .. 'job:' .. id .. ':failed')
  redis.call('ZREM', dead, id)
  return 1
end
make_claimable(base, group, id, depth)
if dedup then
  redis.pcall('SET', base .. 'de:' .. dedup, id, 'NX')
end
redis.call('HSET', row, 'state', 'pending', 'uncounted', attempts)
redis.call('HDEL', row, 'last_error', 'traceback', 'dead_at', 'excused')
redis.call('ZREM', dead, id)
pcall(note_requeue, base, row, job[5])
return 1
