-- Store a record of a job's death if its payload names a hook, as in {"task":"export","on_dead":"...","arguments":{...}}.
-- The record is a copy of the payload, so it remains when the dead letter is requeued or deleted. It ends with one more
-- member, "died":{"id":...,"error":...}. Call this before changing the job: if the script is interrupted and repeated,
-- the hook then runs twice rather than never.
local function record_death(base, id, reason)
  local payload = redis.call('HGET', base .. 'job:' .. id, 'payload') or ''
  local head_end = string.sub(payload, 1, 9) == '{"task":"' and string.find(payload, '","arguments":', 1, true)
  if not head_end or not string.find(string.sub(payload, 1, head_end), '","on_dead":"', 1, true) then
    return
  end
  -- Each byte becomes one character, because a reason that is not valid UTF-8 would make the whole record unreadable.
  local function quoted(text)
    local escaped = string.gsub(text, '[^ !#-Z_a-z]', function(byte)
      return string.format('\\u%04x', string.byte(byte))
    end)
    return '"' .. escaped .. '"'
  end
  if string.sub(payload, -1) == '}' then
    local died = '{"id":' .. quoted(id) .. ',"error":' .. quoted(string.sub(reason, 1, 8000)) .. '}'
    payload = string.sub(payload, 1, -2) .. ',"died":' .. died .. '}'
  end
  redis.call('RPUSH', base .. 'deaths', payload)
end
