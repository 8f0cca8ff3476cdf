-- A payload can only be read whole, so a call that ends many large jobs stops looking for their tasks.
local payload_bytes_left = 16 * 1024 * 1024

-- If a job calls a task, put '<id> (task <name>) died: ' before `text`. A line of trace context may precede the call.
local function with_origin(id, text)
  local payload = payload_bytes_left > 0 and redis.call('HGET', base .. 'job:' .. id, 'payload') or ''
  payload_bytes_left = payload_bytes_left - #payload
  local task = string.match('\n' .. string.sub(payload, 1, 2000), '\n{%s*"task"%s*:%s*"([^"]*)"')
  return task and id .. ' (task ' .. string.sub(task, 1, 200) .. ') died: ' .. text or text
end

-- Return the policy and the text of the signal for the outcome of the child `id`: 'done', 'died', 'lost', 'removed', or
-- 'inherited' if it died of a descendant's failure, which `text` then names.
-- `on_death` is the child's setting: 'fp' (fail), 'id' (ignore) or 'rd' (remove).
local function signal_for(id, outcome, on_death, text)
  if outcome == 'done' then
    return '', text
  elseif outcome == 'removed' or on_death == 'rd' then
    return 'id', ''
  elseif on_death == 'id' then
    return 'id', outcome == 'inherited' and redis.call('HGET', base .. 'job:' .. id, 'last_error') or text
  end
  text = outcome == 'inherited' and text or with_origin(id, text)
  if outcome == 'lost' then
    return 'fp', text .. '\0'
  end
  return 'fp', string.byte(text, -1) == 0 and text .. ' ' or text -- a final NUL would mean lost
end

-- Return a signal as an outbox entry, in EchoMQ's format.
local function packed_signal(queue, parent, child, policy, text)
  local link = queue .. '\0' .. parent .. '\0' .. child .. '\0'
  return (policy == '' and link or '\0fail\0' .. link .. policy .. '\0') .. text
end
