-- Return how many children a job still waits for, or nil if it is not a parent. A huge counter is what `discard` leaves of
-- a deleted parent, whose id may belong to another job by now.
local function children_left(base, id)
  local left = tonumber(redis.call('GET', base .. 'job:' .. id .. ':dependencies') or '')
  return left and left < 1e14 and left or nil
end
