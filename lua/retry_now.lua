--[[
retry_now: make scheduled retries due. A delayed job keeps its time, and promote.lua moves the jobs as usual.

KEYS   1 schedule   zset    job id -> due time, server ms
       2 base       string  emq:{q}:
ARGV   1.. id       a job
BUILT  job:<id>     hash    the job
       wake:emq     list    one token if a job became due
REPLY  {verdict ...}        for each job: 1 if it is due, or 0 if it is not a scheduled retry
FULL   runs: it serves existing work
]]
local schedule, base = KEYS[1], KEYS[2]

-- include: number
-- include: retrying
-- include: wake
-- include: clock

-- include: ignore_full
local verdicts = {}
for i = 1, #ARGV do
  local id = ARGV[i]
  local due = redis.call('ZSCORE', schedule, id)
  local is_retry = due and is_retrying(unpack(redis.call('HMGET', base .. 'job:' .. id, 'attempts', 'history', 'waited')))
  if is_retry and tonumber(due) > now then
    redis.call('ZADD', schedule, digits(now), id)
    wake(base)
  end
  verdicts[i] = is_retry and 1 or 0
end
return verdicts
