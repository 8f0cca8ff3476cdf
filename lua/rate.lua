--[[
rate: limit the claims from a queue or a lane in any period. Earlier claims do not count.

KEYS   1 meta     hash    `rate` of the queue, and `lane_rates` where a lane has one
       2 grate    hash    rate of the group
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id; '' is the whole queue
       2 jobs     int     0 lifts the rate
       3 period   int     ms, a day at most
BUILT  taken      string  recent claims
       taken:<group> string the same of a lane
       resting    zset    lanes that their rates hold back
       g:<group>:pending zset the lane
       glimit     hash    limit of the group
       gactive    hash    in-flight count of the group
       paused     set     paused groups
       ring       list    groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq   list    one token, since more may be claimed now
       wake       list    the same for EchoMQ's consumers, when the lane enters the ring
REPLY  1                  set
       EMQARG             jobs or period is malformed
]]
local meta, grate, base = KEYS[1], KEYS[2], KEYS[3]
local group, jobs, period = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: lane
-- include: lane_books

jobs, period = whole(jobs), positive(period)
if not jobs or not period or period > 86400000 then
  return redis.error_reply('EMQARG jobs must be a whole number, and the period from 1 ms to one day')
end
-- A server out of memory refuses a first write that could take some; this one cannot, and lets the next through.
redis.call('PERSIST', meta)
local rate = jobs > 0 and digits(jobs) .. ' ' .. digits(period)
if group == '' then
  redis.call('DEL', base .. 'taken')
  if rate then
    redis.call('HSET', meta, 'rate', rate)
  else
    redis.call('HDEL', meta, 'rate')
  end
else
  redis.call('DEL', base .. 'taken:' .. group)
  if rate then
    redis.call('HSET', grate, group, rate)
    redis.call('HSET', meta, 'lane_rates', '1')
  elseif redis.call('HDEL', grate, group) == 1 and redis.call('EXISTS', grate) == 0 then
    redis.call('HDEL', meta, 'lane_rates')
  end
  redis.call('ZREM', base .. 'resting', group)
  ring_again(base, group, in_flight_of(base, group))
end
wake(base)
return 1
