--[[
start: mark claimed jobs as started. A worker calls this before it runs a job with a single attempt.

If a claim that was made with `marks` expires without this mark, its job has not run; see shared/review.lua. An error on
one job does not affect the others.

KEYS   1 active   zset    job id -> lease deadline, server ms
       2 base     string  emq:{q}:
ARGV   1.. id, token      pairs: the job, and the fencing token of its claim
BUILT  job:<id>   hash    started
REPLY  {verdict ...}      one for each pair, in input order; a server error on a pair is its verdict
       1                  marked, by this call or an earlier one
       0                  the claim no longer holds the job; nothing was written
FULL   runs: it serves existing work
]]
local active, base = KEYS[1], KEYS[2]

-- include: error_of
-- include: each
-- include: ignore_full

local function start(i)
  local id, token = ARGV[i * 2 - 1], ARGV[i * 2]
  local row = base .. 'job:' .. id
  if redis.call('HGET', row, 'attempts') ~= token or not redis.call('ZSCORE', active, id) then
    return 0
  end
  redis.call('HSET', row, 'started', token)
  return 1
end

local verdicts = each(#ARGV / 2, start)
return verdicts
