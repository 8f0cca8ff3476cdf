--[[
lane_resume: allow claims from a paused lane again.

KEYS   1 paused   set     paused groups
       2 lane     zset    the group's waiting jobs, all at score 0
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
BUILT  gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       ring       list    groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq   list    one token when the lane enters the ring
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  1                  resumed
       0                  it was not paused
]]
local paused, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

-- include: lane

local can_serve = redis.call('ZCARD', lane) > 0
  and in_flight_of(base, group) < limit_of(base, group)
  and not redis.call('LPOS', base .. 'ring', group)
-- Start with a write that allocates nothing, so that a server that is out of memory still runs the script.
redis.call('PERSIST', paused)
-- Update the ring first, so that a missing permission cannot leave a lane that is never served.
if can_serve then
  ring_add(base, group)
end
if redis.call('SREM', paused, group) == 0 then
  return 0
end
return 1
