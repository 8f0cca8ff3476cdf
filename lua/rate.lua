--[[
rate: limit how many jobs can be claimed from a queue or a lane per period.

KEYS   1 meta     hash    the queue's `rate`, and `lane_rates` if any lane has a rate limit
       2 grate    hash    group -> rate limit
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id; '' is the whole queue
       2 jobs     int     0 removes the limit
       3 period   int     ms, a day at most
       4 mode     string  'keep' still counts a lane's earlier claims; anything else forgets them if the rate changes
       5 name     string  the lane's name, or ''
BUILT  taken      string  recent claims
       taken:<group> string the same for a lane
       resting    zset    lanes that are waiting for their rate limit
       g:<group>:pending zset the lane
       glimit     hash    group -> concurrency limit
       gactive    hash    group -> jobs in flight
       paused     set     paused groups
       ring       list    groups that can be served
       wake:emq   list    one token, since more may be claimed now
       wake       list    the same for EchoMQ's consumers, when the lane enters the ring
       gweight    hash    group -> jobs per turn
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  set, or unchanged
       EMQARG             jobs or period is malformed
FULL   runs: it serves existing work
]]
local meta, grate, base = KEYS[1], KEYS[2], KEYS[3]
local group, jobs, period, mode, name = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

-- include: number
-- include: reopen
-- include: lane_name

jobs, period = whole(jobs), positive(period)
if not jobs or not period or period > 86400000 then
  return redis.error_reply('EMQARG jobs must be a whole number, and the period from 1 ms to one day')
end

-- include: clock

-- Make each bucket of claims expire one new period after its end. See shared/rate.lua.
local function change_period(key, old_period)
  local buckets = string.gsub(redis.call('GET', key) or '', '(%d+) (%d+)', function(expiry, count)
    return digits(math.min(expiry - old_period, now) + period) .. ' ' .. count
  end)
  redis.call('SET', key, buckets, 'PX', digits(period), 'XX')
end

local rate = jobs > 0 and digits(jobs) .. ' ' .. digits(period)
local old_rate = group == '' and redis.call('HGET', meta, 'rate') or group ~= '' and redis.call('HGET', grate, group)
if rate and rate == old_rate then
  return 1 -- a producer may set the same rate before each job, and that must not start a new count
end

-- include: ignore_full
if group == '' then
  redis.call('DEL', base .. 'taken')
  if rate then
    redis.call('HSET', meta, 'rate', rate)
  else
    redis.call('HDEL', meta, 'rate')
  end
else
  local old_period = mode == 'keep' and string.match(old_rate or '', '^%d+ (%d+)$')
  if not old_period then
    redis.call('DEL', base .. 'taken:' .. group)
  elseif tonumber(old_period) ~= period then
    change_period(base .. 'taken:' .. group, tonumber(old_period))
  end
  if rate then
    redis.call('HSET', grate, group, rate)
    redis.call('HSET', meta, 'lane_rates', '1')
  elseif redis.call('HDEL', grate, group) == 1 and redis.call('EXISTS', grate) == 0 then
    redis.call('HDEL', meta, 'lane_rates')
  end
  redis.call('ZREM', base .. 'resting', group)
  reopen_lane(base, group)
  update_lane_name(base, group, name)
end
wake(base)
return 1
