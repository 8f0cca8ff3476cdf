-- Prepare the history records of complete.lua. A job's `task` argument is '<task>\n<keep> <max size> <record>' if it
-- has one, and is reduced to the task's name here. The last lines of the job's log are appended to its record now,
-- because completing the job deletes them. Return the function that stores the records of the completed jobs.
local function prepare_records()
  -- include: history
  local LOG_LINES, LOG_BYTES, LINE_BYTES = 20, 2000, 500

  local function log_of(id)
    local lines = ''
    for back = 1, LOG_LINES do
      local line = redis.pcall('LINDEX', base .. 'job:' .. id .. ':logs', -back)
      if type(line) ~= 'string' or #lines + math.min(#line, LINE_BYTES) >= LOG_BYTES then
        break
      end
      lines = '\n' .. string.sub(line, 1, LINE_BYTES) .. lines
    end
    return lines
  end

  local records = {}
  for i = 1, math.floor(#ARGV / 3) do
    local word = ARGV[i * 3 + 1]
    local task, keep, max_size, start = string.match(word, '^([^\n]*)\n(%d+) (%d+) ()')
    if task then
      records[i], ARGV[i * 3 + 1] = { string.sub(word, start) .. log_of(ARGV[i * 3 - 1]), keep, max_size }, task
    end
  end

  local function add(task, now, batch)
    local key, keep, max_size = base .. 'completed:' .. task, tonumber(batch.keep), tonumber(batch.max_size)
    local size = redis.call('EXISTS', key) == 1 and read_history(task) or 0
    -- The size is written first, so that a refused command cannot leave records that history_trim.lua would miss.
    write_history(task, size + batch.size, keep, max_size)
    redis.call('ZADD', key, unpack(batch.words))
    redis.call('PEXPIRE', key, batch.keep)
    -- The budget always makes room for the new records. If the option was lowered, later calls delete the rest.
    local budget = 1000 + batch.size / size_of('')
    local left, deleted = trim_history(key, size + batch.size, max_size, now - keep, budget)
    if deleted > 0 then
      write_history(task, left, keep, max_size)
    end
  end

  return function(settlements)
    -- include: clock
    local batches, score = {}, digits(now)
    for i, record in pairs(records) do
      if settlements[i] == 1 then
        local task = ARGV[i * 3 + 1]
        local batch = batches[task] or { words = {}, size = 0, keep = record[2], max_size = record[3] }
        local words = batch.words
        words[#words + 1], words[#words + 2] = score, record[1]
        batches[task], batch.size = batch, batch.size + size_of(record[1])
      end
    end
    for task, batch in pairs(batches) do
      pcall(add, task, now, batch) -- the jobs have been completed in any case
    end
  end
end
