--[[
update_progress: store a job's progress in its row.

KEYS   1 row      hash    the job
       2 base     string  emq:{q}:
ARGV   1 progress bytes
REPLY  1                  done
       0                  no row
FULL   refused: it stores data that the job can do without
]]
local row, base = KEYS[1], KEYS[2]
local progress = ARGV[1]

if redis.call('HEXISTS', row, 'payload') == 0 then
  return 0
end
redis.call('HSET', row, 'progress', progress)
return 1
