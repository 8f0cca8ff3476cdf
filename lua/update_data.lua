--[[
update_data: replace a job's payload. A worker that already holds the job keeps the old one.

KEYS   1 row      hash    the job
       2 base     string  emq:{q}:
ARGV   1 payload  bytes
REPLY  1                  done
       0                  no row
FULL   refused: it admits new work
]]
local row, base = KEYS[1], KEYS[2]
local payload = ARGV[1]

if redis.call('HEXISTS', row, 'payload') == 0 then
  return 0
end
redis.call('HSET', row, 'payload', payload)
return 1
