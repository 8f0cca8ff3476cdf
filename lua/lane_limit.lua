--[[
lane_limit: set how many jobs of a group may be in flight, and whether its lane is ordered.

KEYS   1 glimit   hash    group -> concurrency limit
       2 ring     list    groups that can be served
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
       2 limit    int     1 or more
       3 ordered  int     1 to make later jobs wait for an earlier one that is scheduled, or 0
       4 name     string  the lane's name, or ''
BUILT  g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       paused       set     paused groups
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
       grate      hash    group -> rate limit
       gweight    hash    group -> jobs per turn
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  limited
       EMQARG             limit is malformed
FULL   runs: it serves existing work
]]
local glimit, ring, base = KEYS[1], KEYS[2], KEYS[3]
local group, limit, ordered, name = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

-- include: number
-- include: reopen
-- include: lane_name

limit = positive(limit)
if not limit then
  return redis.error_reply('EMQARG limit must be a whole number above 0')
end
local in_flight = in_flight_of(base, group)
local was_ordered = redis.call('HEXISTS', base .. 'gordered', group) == 1
if limit == limit_of(base, group) and was_ordered == (ordered == '1') and redis.call('LLEN', ring) > SHORT_RING then
  return 1 -- a producer may set the same limit before each job, and that must not search a long ring
end
redis.call('LLEN', ring) -- fail on a wrong type before any write
-- include: ignore_full
redis.call('HSET', glimit, group, digits(limit))
if ordered == '1' then
  redis.call('HSETNX', base .. 'gordered', group, '')
else
  redis.call('HDEL', base .. 'gordered', group)
end
if in_flight >= limit then
  redis.call('LREM', ring, 0, group)
else
  reopen_lane(base, group, in_flight)
end
update_lane_name(base, group, name)
return 1
