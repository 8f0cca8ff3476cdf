-- Return the policy and the text of the signal for a child's outcome: 'done', 'died', 'lost' or 'removed'.
-- `on_death` is the child's setting: 'fp' (fail), 'id' (ignore) or 'rd' (remove).
local function signal_for(outcome, on_death, text)
  if outcome == 'done' then
    return '', text
  elseif outcome == 'removed' or on_death == 'rd' then
    return 'id', ''
  elseif on_death == 'id' then
    return 'id', text
  elseif outcome == 'lost' then
    return 'fp', text .. '\0'
  end
  return 'fp', string.byte(text, -1) == 0 and text .. ' ' or text -- a final NUL would mean lost
end

-- Return a signal as an outbox entry, in EchoMQ's format.
local function packed_signal(queue, parent, child, policy, text)
  local link = queue .. '\0' .. parent .. '\0' .. child .. '\0'
  return (policy == '' and link or '\0fail\0' .. link .. policy .. '\0') .. text
end
