--[[
pause: stop claims from a queue until it is resumed.

KEYS   1 meta     hash    `paused`
       2 base     string  emq:{q}:
REPLY  1                  paused
]]
local meta, base = KEYS[1], KEYS[2]

-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
redis.call('PERSIST', meta)
redis.call('HSET', meta, 'paused', '1')
return 1
