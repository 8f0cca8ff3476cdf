--[[
lane_resume: allow claims from a paused lane again.

KEYS   1 paused   set     paused groups
       2 lane     zset    the group's waiting jobs, all at score 0
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
BUILT  gactive    hash    in-flight count of the group
       glimit     hash    limit of the group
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

local opens = redis.call('ZCARD', lane) > 0
  and in_flight_of(base, group) < limit_of(base, group)
  and not redis.call('LPOS', base .. 'ring', group)
-- A server out of memory refuses a first write that could take some; this one cannot, and lets the next through.
redis.call('PERSIST', paused)
-- The rota first: a step that is refused half-way, by a missing permission, leaves no lane that is not served.
if opens then
  ring_in(base, group)
end
if redis.call('SREM', paused, group) == 0 then
  return 0
end
return 1
