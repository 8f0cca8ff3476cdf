--[[
backlog: count a queue's waiting jobs by what they wait for. It changes nothing.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 base       string  emq:{q}:
BUILT  pending      zset    waiting jobs without a lane
       meta         hash    `paused` and `rate`
       taken        string  permits in use, if the queue has a rate limit
       groups       set     groups whose lane has jobs
       ring         list    groups that can be served
       g:<group>:pending zset a lane
       paused       set     paused groups
       resting      zset    rate-limited groups
       gordered     hash    ordered group -> the scheduled job that blocks its lane
       schedule     zset    job id -> due time
       metrics:completed hash the count
       metrics:failed hash the count
REPLY  {due, rated, finished, claimable, leased, blocking}  see shared/count_backlog.lua; the two flags are 1 or 0
FULL   runs: it only reads
]]
local active, base = KEYS[1], KEYS[2]

-- include: clock
-- include: count_backlog

local due, rated = count_backlog()
local claimable = due > 0 and redis.call('EXISTS', base .. 'pending', base .. 'ring') > 0
local last_deadline = tonumber(redis.call('ZRANGE', active, -1, -1, 'WITHSCORES')[2] or '0')
return { due, rated, count_finished(), claimable and 1 or 0, last_deadline > now and 1 or 0, blocking }
