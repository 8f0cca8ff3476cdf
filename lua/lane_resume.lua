--[[
lane_resume: allow claims from a paused lane again.

KEYS   1 paused   set     paused groups
       2 lane     zset    the group's waiting jobs, all at score 0
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
BUILT  g:<group>:pending zset the lane, by its name
       gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       ring       list    groups that can be served
       wake:emq   list    one token when the lane enters the ring
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
       grate      hash    group -> rate limit
       gweight    hash    group -> jobs per turn
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  resumed
       0                  it was not paused
FULL   runs: it serves existing work
]]
local paused, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

-- include: reopen
-- include: lane_name

redis.call('SCARD', paused) -- fail on a wrong type before any write
-- include: ignore_full
-- Workers claim only from lanes in the ring (the round-robin list), so add the lane to it before clearing the pause.
-- A script that fails, for example on a command that the user's ACL denies, is not rolled back. In the opposite order,
-- such a failure would leave the lane unpaused but outside the ring, where no worker would claim its jobs.
reopen_lane(base, group, nil, true)
if redis.call('SREM', paused, group) == 0 then
  return 0
end
update_lane_name(base, group)
return 1
