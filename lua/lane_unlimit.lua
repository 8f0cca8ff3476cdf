--[[
lane_unlimit: remove the limit and the ordering of a lane.

KEYS   1 glimit   hash    group -> concurrency limit
       2 lane     zset    the group's waiting jobs, all at score 0
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
BUILT  g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                  the limit was removed
       0                  it had no limit
]]
local glimit, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

-- include: lane
-- include: lane_counters

redis.call('ZCARD', lane) -- fail on a wrong type before any write
redis.call('HLEN', glimit) -- fail on a wrong type before any write
-- Start with a write that allocates nothing, so that a server that is out of memory still runs the script.
redis.call('PERSIST', glimit)
-- Update the ring first, so that a missing permission cannot leave a lane that is never served.
ring_add_if_missing(base, group, -1)
redis.call('HDEL', base .. 'gordered', group)
if redis.call('HDEL', glimit, group) == 0 then
  return 0
end
return 1
