--[[
resume: allow claims from a paused queue again.

KEYS   1 meta     hash    `paused`
       2 pending  zset    waiting jobs
       3 base     string  emq:{q}:
BUILT  ring       list    groups that can be served
       wake:emq   list    one token if jobs are waiting
REPLY  1                  resumed
FULL   runs: it serves existing work
]]
local meta, pending, base = KEYS[1], KEYS[2], KEYS[3]

-- include: wake

redis.call('HDEL', meta, 'paused')
if redis.call('ZCARD', pending) > 0 or redis.call('LLEN', base .. 'ring') > 0 then
  wake(base)
end
return 1
