-- Return the id, reason and beginning of the payload of each parent that has died since the last call, for the
-- caller's log. A script must first include flow.lua.
local function take_failed_parents(base)
  local parents = {}
  for i, id in ipairs(failed_parents) do
    local row = redis.call('HMGET', base .. 'job:' .. id, 'last_error', 'payload')
    parents[i] = { id, row[1], string.sub(row[2] or '', 1, 2000) }
  end
  failed_parents = {}
  return parents
end
