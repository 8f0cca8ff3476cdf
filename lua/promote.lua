--[[
promote: move the scheduled jobs that are due to their lanes or to pending, and report when the next job or repeat is due.

A debounced job stays scheduled until its predecessor has ended. A job whose lane key has the wrong type also stays
scheduled. In that case the other jobs are still moved, and the reply is the server's WRONGTYPE error.

KEYS   1 schedule   zset    job id -> due time, server ms
       2 pending    zset    waiting jobs, all at score 0
       3 base       string  emq:{q}:
ARGV   1 limit      int     at most this many, 1 to 1000
BUILT  job:<id>     hash    state; the predecessor of a debounced job
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       metrics:dropped hash the count of members without a row
       repeat       zset    name -> next time of repeats with an interval
       cron         zset    the same for repeats with a cron expression
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {moved, dropped, ms} jobs moved, and ids without a row; ms until the next job or repeat, a day at most, -1: none
       EMQARG               limit is malformed
]]
local schedule, pending, base = KEYS[1], KEYS[2], KEYS[3]
local limit = ARGV[1]

-- include: number
-- include: branded
-- include: row
-- include: lane
-- include: unfinished
-- include: unblock

-- How often to recheck a debounced job that waits for its predecessor. Normally the script that ends the predecessor
-- makes the job claimable immediately, but other clients may not do so.
local RECHECK_MS = 5000

limit = positive(limit)
if not limit or limit > 1000 then
  return redis.error_reply('EMQARG limit must be a whole number from 1 to 1000')
end
-- include: clock

local due = redis.call('ZRANGEBYSCORE', schedule, '-inf', digits(now), 'LIMIT', 0, digits(limit))
-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
if #due > 0 then
  redis.call('PERSIST', schedule)
end
-- Update the ring first, and remove a job from its old set last. That way, if a permission error stops the script,
-- every job is still in some set, and no lane with jobs is missing from the ring.
local moved, dropped, has_ungrouped, failure = 0, 0, false, nil
for i = 1, #due do
  local id = due[i]
  local row = job_row(base, id)
  local group = row and row[2]
  local after = row and redis.call('HGET', base .. 'job:' .. id, 'after')
  local waiting_set = group and base .. 'g:' .. group .. ':pending' or pending
  local waiting = redis.pcall('ZCARD', waiting_set)
  if type(waiting) == 'table' then
    failure = failure or waiting -- wrong type: skip this job and move the others
  elseif row and is_unfinished(base, after) then
    redis.call('HSET', base .. 'job:' .. id, 'due', digits(now))
    redis.call('ZADD', schedule, digits(now + RECHECK_MS), id)
  elseif row then
    if group then
      ring_add_for_job(base, group, in_flight_of(base, group), waiting == 0)
    end
    redis.call('ZADD', waiting_set, 0, id)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending')
    if after then
      redis.pcall('HDEL', base .. 'job:' .. id, 'after', 'due')
    end
    unblock_lane(base, group, id)
    redis.call('ZREM', schedule, id)
    moved, has_ungrouped = moved + 1, has_ungrouped or not group
  else
    redis.call('ZREM', schedule, id)
    dropped = dropped + 1
  end
end
count_dropped(base, dropped)
if has_ungrouped then
  wake(base)
end
if failure then
  return failure
end
local soonest = math.huge
for _, times in ipairs({ schedule, base .. 'repeat', base .. 'cron' }) do
  local first = redis.pcall('ZRANGE', times, 0, 0, 'WITHSCORES')[2]
  soonest = math.min(soonest, first and tonumber(first) or math.huge)
end
local left = soonest < math.huge and math.min(math.max(0, soonest - now), 86400000) or -1
return { moved, dropped, left }
