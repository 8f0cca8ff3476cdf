--[[
pause: stop claims from a queue until it is resumed.

KEYS   1 meta     hash    `paused`
       2 base     string  emq:{q}:
REPLY  1                  paused
FULL   runs: it serves existing work
]]
local meta, base = KEYS[1], KEYS[2]

-- include: ignore_full
redis.call('HSET', meta, 'paused', '1')
return 1
