--[[
isolate: record that a claimed job is about to run alone. If its lease then expires, the job itself is the cause.

KEYS   1 active   zset    job id -> lease deadline, server ms
       2 row      hash    the job
       3 base     string  emq:{q}:
ARGV   1 id       string
       2 token    int     the fencing token of the claim
REPLY  1                  recorded
       0                  no such job
       EMQSTALE           a later claim holds the job
       EMQIDLE            the job is not in flight
FULL   runs: it serves existing work
]]
local active, row, base = KEYS[1], KEYS[2], KEYS[3]
local id, token = ARGV[1], ARGV[2]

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
-- include: ignore_full
redis.call('HSET', row, 'isolated', token)
return 1
