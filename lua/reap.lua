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
]]
local active, pending, base = KEYS[1], KEYS[2], KEYS[3]
local limit = ARGV[1]

-- include: number
-- include: branded
-- include: row
-- include: lane
-- include: lane_counters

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
-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
if #expired > 0 then
  redis.call('PERSIST', active)
end
-- Update the ring first, and remove a job from its old set last. That way, if a permission error stops the script,
-- every job is still in some set, and no lane with jobs is missing from the ring.
local moved, dropped, missing, has_ungrouped, failure = 0, 0, 0, false, nil
for i = 1, #expired do
  local id = expired[i]
  local row = job_row(base, id)
  local group = row and row[2]
  local waiting_set = group and base .. 'g:' .. group .. ':pending' or pending
  local waiting = redis.pcall('ZCARD', waiting_set)
  if type(waiting) == 'table' then
    failure = failure or waiting -- wrong type: skip this job and move the others
  elseif row and not is_settled(id, group) then
    if group then
      local in_flight = in_flight_of(base, group) - 1
      ring_add_for_job(base, group, in_flight, waiting == 0 or in_flight == limit_of(base, group) - 1)
    end
    redis.call('ZADD', waiting_set, 0, id)
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending')
    redis.call('ZREM', active, id)
    redis.pcall('HINCRBY', base .. 'job:' .. id, 'lapses', 1)
    if group then
      decrement_in_flight(base, group)
    end
    moved, has_ungrouped = moved + 1, has_ungrouped or not group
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
if has_ungrouped then
  wake(base)
end
if failure then
  return failure
end
return { moved, dropped }
