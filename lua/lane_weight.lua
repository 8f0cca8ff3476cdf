--[[
lane_weight: set the number of jobs in a lane's turn. The default is 1.

KEYS   1 gweight  hash    group -> jobs per turn
       2 base     string  emq:{q}:
ARGV   1 group    string  branded id
       2 weight   int     1 to 1000
       3 name     string  the lane's name, or ''
BUILT  paused     set     paused groups
       glimit     hash    group -> concurrency limit
       grate      hash    group -> rate limit
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  set
       EMQARG             weight is malformed
FULL   runs: it serves existing work
]]
local gweight, base = KEYS[1], KEYS[2]
local group, weight, name = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: lane_name

weight = positive(weight)
if not weight or weight > 1000 then
  return redis.error_reply('EMQARG a weight must be a whole number from 1 to 1000')
end
-- include: ignore_full
if weight == 1 then
  redis.call('HDEL', gweight, group)
else
  redis.call('HSET', gweight, group, digits(weight))
end
update_lane_name(base, group, name)
return 1
