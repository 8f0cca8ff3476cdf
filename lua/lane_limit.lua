--[[
lane_limit: set how many jobs of a group may be in flight, and whether its lane is ordered.

KEYS   1 glimit   hash    group -> concurrency limit
       2 ring     list    groups that can be served
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
       2 limit    int     1 or more
       3 ordered  int     1 to make later jobs wait for an earlier one that is scheduled, or 0
BUILT  g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       paused       set     paused groups
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                  limited
       EMQARG             limit is malformed
]]
local glimit, ring, base = KEYS[1], KEYS[2], KEYS[3]
local group, limit, ordered = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: lane
-- include: lane_counters

limit = positive(limit)
if not limit then
  return redis.error_reply('EMQARG limit must be a whole number above 0')
end
local in_flight = in_flight_of(base, group)
redis.call('LLEN', ring) -- fail on a wrong type before any write
-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
redis.call('PERSIST', glimit)
redis.call('HSET', glimit, group, digits(limit))
if ordered == '1' then
  redis.call('HSETNX', base .. 'gordered', group, '')
else
  redis.call('HDEL', base .. 'gordered', group)
end
if in_flight >= limit then
  redis.call('LREM', ring, 0, group)
end
ring_add_if_missing(base, group, in_flight)
return 1
