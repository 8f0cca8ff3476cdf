--[[
lane_unlimit: remove the limit and the ordering of a lane.

KEYS   1 glimit   hash    limit of the group
       2 lane     zset    the group's waiting jobs, all at score 0
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
BUILT  g:<group>:pending zset waiting jobs of a lane
       gactive      hash    in-flight count of the group
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                  unlimited
       0                  it had no limit
]]
local glimit, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

-- include: lane
-- include: lane_books

redis.call('ZCARD', lane) -- not a zset: refused before anything is written
redis.call('HLEN', glimit) -- not a hash: the same
-- A server out of memory refuses a first write that could take some; this one cannot, and lets the next through.
redis.call('PERSIST', glimit)
-- The rota first: a step that is refused half-way, by a missing permission, leaves no lane that is not served.
ring_again(base, group, -1)
redis.call('HDEL', base .. 'gordered', group)
if redis.call('HDEL', glimit, group) == 0 then
  return 0
end
return 1
