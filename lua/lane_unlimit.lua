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
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
       grate      hash    group -> rate limit
       gweight    hash    group -> jobs per turn
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  the limit was removed
       0                  it had no limit
FULL   runs: it serves existing work
]]
local glimit, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

-- include: reopen
-- include: lane_name

redis.call('ZCARD', lane) -- fail on a wrong type before any write
redis.call('HLEN', glimit) -- fail on a wrong type before any write
-- include: ignore_full
-- Add the lane to the ring (the round-robin list that workers claim from) first. A script is not rolled back, so if an
-- ACL denied this step after the limit was removed, no worker would ever claim the lane's jobs.
reopen_lane(base, group, -1)
redis.call('HDEL', base .. 'gordered', group)
if redis.call('HDEL', glimit, group) == 0 then
  return 0
end
update_lane_name(base, group)
return 1
