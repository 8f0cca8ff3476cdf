--[[
history_forget: delete some records from the history of a task's completed jobs, and those jobs' results.

A job's marker stays, so that its id is still a duplicate, but reads as absent from then on; see complete.lua.

KEYS   1 source     zset    the task's history: record -> when its job finished, server ms
       2 base       string  emq:{q}:
ARGV   1 task       string  the task's name
       2.. record   a member of that set
BUILT  completed    hash    task -> the size of its history, how long records are kept, and the maximum size
       job:<id>     hash    the marker of a record's job
REPLY  n                    the number of records that were deleted
FULL   runs: it serves existing work
]]
local source, base = KEYS[1], KEYS[2]
local task = ARGV[1]

-- include: number
-- include: history

local size, keep, max_size = read_history(task)
local records_deleted = 0
for i = 2, #ARGV do
  if redis.call('ZREM', source, ARGV[i]) == 1 then
    size, records_deleted = size - size_of(ARGV[i]), records_deleted + 1
    local id = string.match(ARGV[i], '^%w*')
    local row = base .. 'job:' .. id
    if redis.pcall('HGET', row, 'state') == 'completed' then
      redis.call('HDEL', row, 'result', 'details')
      redis.call('HSET', row, 'linger', digits(math.max(0, redis.call('PTTL', row))))
    end
  end
end
if records_deleted > 0 and redis.call('EXISTS', source) == 0 then
  redis.call('HDEL', histories, task)
elseif records_deleted > 0 then
  write_history(task, size, keep, max_size)
end
return records_deleted
