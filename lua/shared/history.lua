-- The history of a task's completed jobs is the sorted set completed:<task>. Each member is a record, and its score is
-- when the job finished. The hash `completed` has '<size> <keep> <max size>' for each task, in bytes and ms.
local histories = base .. 'completed'

-- Estimate the memory of a record from above. The allocator rounds a size up by as much as a quarter, and each member
-- has a node and a slot in a table.
local function size_of(record)
  return #record + math.floor(#record / 4) + 140
end

local function read_history(task)
  local size, keep, max_size = string.match(redis.call('HGET', histories, task) or '', '^(%d+) (%d+) (%d+)$')
  return tonumber(size) or 0, tonumber(keep) or 0, tonumber(max_size) or 0
end

local function write_history(task, size, keep, max_size)
  redis.call('HSET', histories, task, digits(math.max(size, 0)) .. ' ' .. digits(keep) .. ' ' .. digits(max_size))
end

-- Delete a history's oldest records until the rest fit in `max_size` and finished after `expired`. Stop after about
-- `budget` records. Return the new size, and the number of records that were deleted.
local function trim_history(key, size, max_size, expired, budget)
  local deleted, step = 0, 8
  while deleted < budget do
    local oldest, count = redis.call('ZRANGE', key, 0, step - 1, 'WITHSCORES'), 0
    while count * 2 < #oldest and (size > max_size or tonumber(oldest[count * 2 + 2]) <= expired) do
      size, count = size - size_of(oldest[count * 2 + 1]), count + 1
    end
    if count > 0 then
      redis.call('ZREMRANGEBYRANK', key, 0, count - 1)
    end
    deleted = deleted + count
    if count < step then
      return count * 2 == #oldest and 0 or size, deleted
    end
    step = math.min(step * 2, 64)
  end
  return size, deleted
end
