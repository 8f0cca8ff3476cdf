--[[
checkpoint: store data that the next attempt of each job can resume from, and extend the jobs' leases.

An error on one job does not affect the others.

KEYS   1 active   zset    job id -> lease deadline, server ms
       2 base     string  emq:{q}:
ARGV   1 lease    int     ms from now
       2 marks    int     1 to also mark the jobs as started, as start.lua does
       3.. id, token, data    triples: the job, the fencing token of its claim, and what replaces its last checkpoint
BUILT  job:<id>   hash    checkpoint, started
REPLY  {verdict ...}      one for each triple, in input order; a server error on a triple is its verdict
       1                  stored, and the lease now ends at now + lease
       0                  no row
       EMQSTALE           a later claim holds it
       EMQIDLE            the job is not in flight: reaped, scheduled or dead
       EMQARG             instead of the list: lease is malformed
FULL   runs: it serves existing work
]]
local active, base = KEYS[1], KEYS[2]
local lease, marks = ARGV[1], ARGV[2]

-- include: number

lease = positive(lease)
if not lease then
  return redis.error_reply('EMQARG a lease must be a whole number of ms above 0')
end

local function refusal_of(id, row, token)
  local attempts = redis.call('HGET', row, 'attempts')
  if not attempts then
    return 0
  elseif attempts ~= token then
    return redis.error_reply('EMQSTALE a later claim holds the job')
  elseif not redis.call('ZSCORE', active, id) then
    return redis.error_reply('EMQIDLE the job is not in flight')
  end
end

-- include: clock
-- include: error_of
-- include: each
-- include: ignore_full

local deadline = digits(now + lease)

local function store(i)
  local id, token, data = ARGV[i * 3], ARGV[i * 3 + 1], ARGV[i * 3 + 2]
  local row = base .. 'job:' .. id
  local refusal = refusal_of(id, row, token)
  if refusal then
    return refusal
  elseif marks == '1' then
    redis.call('HSET', row, 'checkpoint', data, 'started', token)
  else
    redis.call('HSET', row, 'checkpoint', data)
  end
  redis.call('ZADD', active, deadline, id)
  return 1
end

local verdicts = each((#ARGV - 2) / 3, store)
return verdicts
