--[[
reap: return jobs with expired leases to their lanes or to pending, and count each expiry.

It also frees the lane places of cancelled jobs whose workers have died; see vacate.lua.

A job whose lane key has the wrong type stays active. The other jobs move, and the reply is the server's WRONGTYPE.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 pending    zset    waiting jobs, all at score 0
       3 base       string  emq:{q}:
ARGV   1 limit      int     at most this many, 1 to 1000
BUILT  job:<id>     hash    its state, and its count of expired leases
       schedule     zset    checked for members of active that were already settled
       dead         zset    checked for members of active that were already settled
       g:<group>:pending zset where a job with a group waits
       stopping     zset    lane places of cancelled jobs whose handlers still run
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a job became ready
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       metrics:dropped hash members that had no row
REPLY  {moved, dropped}     jobs requeued, and members that were not active jobs
       EMQARG               limit is malformed
FULL   runs: it serves existing work
]]
local active, pending, base = KEYS[1], KEYS[2], KEYS[3]
local limit = ARGV[1]

-- include: number
-- include: branded
-- include: row
-- include: returning

-- Return whether a job in `active` was already settled, that is, it is also in the set that matches its `state` field.
-- This can happen if another client puts a settled job back into `active`.
local function is_settled(id, group)
  local state = redis.call('HGET', base .. 'job:' .. id, 'state')
  if state == 'scheduled' then
    return redis.call('ZSCORE', base .. 'schedule', id)
  end
  if state == 'dead' then
    return redis.call('ZSCORE', base .. 'dead', id)
  end
  if state == 'pending' then
    return redis.call('ZSCORE', pending, id)
      or (group and redis.call('ZSCORE', base .. 'g:' .. group .. ':pending', id))
  end
  return false
end

limit = positive(limit)
if not limit or limit > 1000 then
  return redis.error_reply('EMQARG a limit must be a whole number from 1 to 1000')
end
if redis.pcall('EXISTS', active, base .. 'stopping') == 0 then
  return { 0, 0 } -- an idle queue costs one command
end
-- include: clock

local expired = redis.call('ZRANGEBYSCORE', active, '-inf', digits(now), 'LIMIT', 0, digits(limit))
if #expired > 0 then
  -- include: ignore_full
end
local moved, dropped, missing, failure = 0, 0, 0, nil
for i = 1, #expired do
  local id = expired[i]
  local row = job_row(base, id)
  local group = row and row[2]
  local depth = redis.pcall('ZCARD', group and base .. 'g:' .. group .. ':pending' or pending)
  if type(depth) == 'table' then
    failure = failure or depth -- wrong type: skip this job and move the others
  elseif row and not is_settled(id, group) then
    return_job(base, group, id, depth)
    redis.pcall('HINCRBY', base .. 'job:' .. id, 'lapses', 1)
    moved = moved + 1
  else
    redis.call('ZREM', active, id)
    dropped, missing = dropped + 1, missing + (row and 0 or 1)
  end
end
count_dropped(base, missing)
for _, place in ipairs(redis.call('ZRANGEBYSCORE', base .. 'stopping', '-inf', digits(now), 'LIMIT', 0, 100)) do
  -- include: vacate
  pcall(vacate, base, place) -- ignore errors: the reply must report the jobs that were moved
end
if failure then
  return failure
end
return { moved, dropped }
