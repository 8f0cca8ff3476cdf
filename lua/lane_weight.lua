--[[
lane_weight: set the number of jobs in a lane's turn. The default is 1.

KEYS   1 gweight  hash    group -> jobs per turn
       2 base     string  emq:{q}:
ARGV   1 group    string  branded id
       2 weight   int     1 to 1000
REPLY  1                  set
       EMQARG             weight is malformed
FULL   runs: it serves existing work
]]
local gweight, base = KEYS[1], KEYS[2]
local group, weight = ARGV[1], ARGV[2]

-- include: number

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
return 1
