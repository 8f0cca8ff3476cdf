--[[
lane_pause: stop claims from a lane. Its active jobs continue.

KEYS   1 paused   set     paused groups
       2 ring     list    groups that can be served
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
       2 name     string  the lane's name, or ''
BUILT  glimit     hash    group -> concurrency limit
       grate      hash    group -> rate limit
       gweight    hash    group -> jobs per turn
       gnames     hash    group -> name, while the lane has a setting
REPLY  1                  paused
       0                  it was already paused
FULL   runs: it serves existing work
]]
local paused, ring, base = KEYS[1], KEYS[2], KEYS[3]
local group, name = ARGV[1], ARGV[2]

-- include: lane_name

redis.call('LLEN', ring) -- fail on a wrong type before any write
-- include: ignore_full
local added = redis.call('SADD', paused, group)
redis.call('LREM', ring, 0, group)
update_lane_name(base, group, name)
if added == 0 then
  return 0
end
return 1
