--[[
promote: move the scheduled jobs that are due to their lanes or to pending, and report when the next job or repeat is due.

A debounced job stays scheduled until its predecessor has ended. A job whose lane key has the wrong type also stays
scheduled. In that case the other jobs are still moved, and the reply is the server's WRONGTYPE error.

The retry of an ordered lane that has later jobs costs a search of the ring. The script stops early if such searches
become costly, and then reports that the next job is due at once.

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
REPLY  {moved, dropped, job, repeat}  jobs moved; ids without a row; ms until the next job and repeat, a day at most, -1: none
       EMQARG               limit is malformed
FULL   runs: it serves existing work
]]
local schedule, pending, base = KEYS[1], KEYS[2], KEYS[3]
local limit = ARGV[1]

-- include: number
-- include: branded
-- include: row
-- include: claimable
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
if #due > 0 then
  -- include: ignore_full
end
local moved, dropped, failure = 0, 0, nil
for i = 1, #due do
  if search_budget <= 0 then
    break
  end
  local id = due[i]
  local row = job_row(base, id)
  local group = row and row[2]
  local after = row and redis.call('HGET', base .. 'job:' .. id, 'after')
  local depth = redis.pcall('ZCARD', group and base .. 'g:' .. group .. ':pending' or pending)
  if type(depth) == 'table' then
    failure = failure or depth -- wrong type: skip this job and move the others
  elseif row and is_unfinished(base, after) then
    redis.call('HSET', base .. 'job:' .. id, 'due', digits(now))
    redis.call('ZADD', schedule, digits(now + RECHECK_MS), id)
  elseif row then
    make_claimable(base, group, id, depth)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending')
    if after then
      redis.pcall('HDEL', base .. 'job:' .. id, 'after', 'due')
    end
    unblock_lane(base, group, id, depth == 0)
    redis.call('ZREM', schedule, id)
    moved = moved + 1
  else
    redis.call('ZREM', schedule, id)
    dropped = dropped + 1
  end
end
count_dropped(base, dropped)
if failure then
  return failure
end

local function ms_until_first(...)
  local soonest = math.huge
  for _, times in ipairs({ ... }) do
    soonest = math.min(soonest, tonumber(redis.pcall('ZRANGE', times, 0, 0, 'WITHSCORES')[2] or '') or math.huge)
  end
  return soonest < math.huge and math.min(math.max(0, soonest - now), 86400000) or -1
end

return { moved, dropped, ms_until_first(schedule), ms_until_first(base .. 'repeat', base .. 'cron') }
