--[[
history_trim: delete the records of completed jobs that are too old, or that exceed the size of their task's history.

KEYS   1 completed  hash    task -> the size of its history, how long records are kept, and the maximum size
       2 base       string  emq:{q}:
BUILT  completed:<task> zset record -> when its job finished, server ms
REPLY  1                    the call has deleted its limit of about 1,000 records, and more may be due
       0                    nothing more is due
FULL   runs: it serves existing work
]]
local completed, base = KEYS[1], KEYS[2]

-- include: number
-- include: history
-- include: clock

local budget = 1000
-- include: ignore_full
for _, task in ipairs(redis.call('HKEYS', completed)) do
  local size, keep, max_size = read_history(task)
  local left, deleted = trim_history(base .. 'completed:' .. task, size, max_size, now - keep, budget)
  if left == 0 then
    redis.call('HDEL', completed, task)
  elseif deleted > 0 then
    write_history(task, left, keep, max_size)
  end
  budget = budget - deleted
  if budget <= 0 then
    return 1
  end
end
return 0
