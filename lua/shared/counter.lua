-- Return how many children a job still waits for, or nil if it is not a parent. `discard` leaves a huge counter when it
-- deletes a parent. Such a counter is ignored, because another job may have reused the id.
local function children_left(base, id)
  local left = tonumber(redis.call('GET', base .. 'job:' .. id .. ':dependencies') or '')
  return left and left < 1e14 and left or nil
end
