--[[
lane_pause: stop claims from a lane. Its active jobs continue.

KEYS   1 paused   set     paused groups
       2 ring     list    groups that can be served
       3 base     string  emq:{q}:
ARGV   1 group    string  branded id
REPLY  1                  paused
       0                  it was already paused
FULL   runs: it serves existing work
]]
local paused, ring, base = KEYS[1], KEYS[2], KEYS[3]
local group = ARGV[1]

redis.call('LLEN', ring) -- fail on a wrong type before any write
-- include: ignore_full
local added = redis.call('SADD', paused, group)
redis.call('LREM', ring, 0, group)
if added == 0 then
  return 0
end
return 1
