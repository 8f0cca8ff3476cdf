-- Parsing a larger payload would block other clients. emq's own payloads begin with the name, and need no parsing.
local MAX_PARSED_BYTES = 1024 * 1024

local function parse_json(text)
  local is_valid, value = pcall(function() return cjson.decode(text) end)
  return is_valid and value or nil
end

-- Return the name of the task that a payload calls, or nil if it is not a readable call.
local function called_task(payload)
  local name = string.match(payload, '^{"task":"([^"\\]*)"')
  local escaped_name = not name and string.match(payload, '^{"task":(".-"),"')
  name = name or (escaped_name and parse_json(escaped_name))
  if not name and #payload <= MAX_PARSED_BYTES and string.find(payload, '"task"', 1, true) then
    -- Another client may put the members in any order, or put a line of trace context before them.
    local call = parse_json((string.gsub(payload, '^emq:trace [^\n]*\n', '')))
    name = type(call) == 'table' and call.arguments and call.task
  end
  return type(name) == 'string' and name or nil
end

-- Return the name of a job's task, and the size of its payload. A marker has no payload, so it has the name in a field
-- of its own. The name is nil for a raw job, and for a marker that another client or an earlier release has written.
local function task_of(row)
  local job = redis.call('HMGET', row, 'payload', 'task')
  if job[1] then
    return called_task(job[1]), #job[1]
  end
  return job[2] or nil, 0
end
