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
FULL   runs: it serves existing work
]]
local row, lane, base = KEYS[1], KEYS[2], KEYS[3]
local id, group = ARGV[1], ARGV[2]

-- include: join_lane
-- include: emptied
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
local depth = redis.call('ZCARD', lane) -- this also fails on a wrong type before any write

local is_waiting = redis.call('ZSCORE', base .. 'pending', id)
  or (source and redis.call('ZSCORE', base .. 'g:' .. source .. ':pending', id))
-- include: ignore_full
redis.call('HSET', row, 'group', group)
-- Remove the job from its old set last, so that a missing permission cannot leave it in no set.
if is_waiting then
  join_lane(base, group, id, depth)
end
redis.call('ZREM', base .. 'pending', id)
if source then
  redis.call('ZREM', base .. 'g:' .. source .. ':pending', id)
  drop_lane_if_empty(base, source)
  unblock_lane(base, source, id)
end
return 1
