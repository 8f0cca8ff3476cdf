-- Return how many children a job still waits for, or nil if it is not a parent. When `discard` deletes a waiting
-- parent, it sets the counter to a huge sentinel value. That value is ignored here, because a new job may have reused
-- the id.
local function children_left(base, id)
  local left = tonumber(redis.call('GET', base .. 'job:' .. id .. ':dependencies') or '')
  return left and left < 1e14 and left or nil
end
