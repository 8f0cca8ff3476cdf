--[[
lane_reassign: move a job that is not in flight to another lane.

KEYS   1 row      hash    the job
       2 lane     zset    the waiting jobs of the new group
       3 base     string  emq:{q}:
ARGV   1 id       string
       2 group    string  the new group
BUILT  active       zset    jobs in flight
       pending      zset    waiting jobs without a lane
       g:<source>:pending zset the lane it leaves
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                  moved
       0                  it was already in that group
       -1                 no row
       EMQSTATE           it is in flight
]]
local row, lane, base = KEYS[1], KEYS[2], KEYS[3]
local id, group = ARGV[1], ARGV[2]

-- include: lane
-- include: lane_counters
-- include: unblock

local job = redis.call('HMGET', row, 'attempts', 'group')
local attempts, source = job[1], job[2]
if not attempts then
  return -1
end
if source == group then
  return 0
end
if redis.call('ZSCORE', base .. 'active', id) then
  return redis.error_reply('EMQSTATE the job is in flight')
end
local was_empty = redis.call('ZCARD', lane) == 0 -- fail on a wrong type before any write
local in_flight = in_flight_of(base, group)

local is_waiting = redis.call('ZSCORE', base .. 'pending', id)
  or (source and redis.call('ZSCORE', base .. 'g:' .. source .. ':pending', id))
-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
redis.call('PERSIST', row)
-- Update the ring first, and remove a job from its old set last. That way, if a permission error stops the script,
-- every job is still in some set, and no lane with jobs is missing from the ring.
if is_waiting then
  ring_add_for_job(base, group, in_flight, was_empty)
end
redis.call('HSET', row, 'group', group)
if is_waiting then
  redis.call('ZADD', lane, 0, id)
end
redis.call('ZREM', base .. 'pending', id)
if source then
  redis.call('ZREM', base .. 'g:' .. source .. ':pending', id)
  if redis.call('ZCARD', base .. 'g:' .. source .. ':pending') == 0 then
    ring_remove(base, source)
  end
  unblock_lane(base, source, id)
end
return 1
