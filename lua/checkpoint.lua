--[[
checkpoint: store data that the next attempt can resume from, and extend the lease.

KEYS   1 active   zset    job id -> lease deadline, server ms
       2 row      hash    the job
       3 base     string  emq:{q}:
ARGV   1 id       string
       2 token    int     the fencing token of the claim
       3 lease    int     ms from now
       4 data     bytes   replaces the previous checkpoint
       5 marks    int     optional; 1 to also mark the job as started, as start.lua does
REPLY  1                  stored, and the lease now ends at now + lease
       0                  no row
       EMQSTALE           a later claim holds it
       EMQIDLE            the job is not in flight: reaped, scheduled or dead
       EMQARG             lease is malformed
FULL   runs: it serves existing work
]]
local active, row, base = KEYS[1], KEYS[2], KEYS[3]
local id, token, lease, data, marks = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

-- include: number

lease = positive(lease)
if not lease then
  return redis.error_reply('EMQARG a lease must be a whole number of ms above 0')
end
local attempts = redis.call('HGET', row, 'attempts')
if not attempts then
  return 0
end
if attempts ~= token then
  return redis.error_reply('EMQSTALE a later claim holds the job')
end
if not redis.call('ZSCORE', active, id) then
  return redis.error_reply('EMQIDLE the job is not in flight')
end

-- include: clock
-- include: ignore_full

redis.call('HSET', row, 'checkpoint', data)
if marks == '1' then
  redis.call('HSET', row, 'started', token)
end
redis.call('ZADD', active, digits(now + lease), id)
return 1
