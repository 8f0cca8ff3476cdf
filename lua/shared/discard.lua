-- Delete a job's row and the keys that belong to it. `keep_children` keeps its list of children for a cancellation to
-- use.
--
-- EchoMQ counts a child's signal without checking that the parent exists, and enqueues the parent when the counter
-- reaches zero. So the record of finished children is left to expire, and repeated signals are ignored until then. A
-- parent with unfinished children leaves a counter that is too large for them to bring to zero.
local function discard(base, id, remember, keep_children)
  local row = base .. 'job:' .. id
  local counter = base .. 'job:' .. id .. ':dependencies'
  local processed, unsuccessful = base .. 'job:' .. id .. ':processed', base .. 'job:' .. id .. ':unsuccessful'
  local left = tonumber(redis.pcall('GET', counter))
  local children = keep_children and row or base .. 'job:' .. id .. ':children'
  redis.call('DEL', row, counter, children, base .. 'job:' .. id .. ':logs', base .. 'job:' .. id .. ':failed')
  local ttl = left and digits(math.max(whole(remember) or 0, 60000))
  for _, record in ipairs({ processed, unsuccessful }) do
    if not ttl or type(redis.pcall('PEXPIRE', record, ttl)) == 'table' then
      redis.call('DEL', record)
    end
  end
  if left and left > 0 then
    redis.pcall('SET', counter, '999999999999999', 'PX', 7 * 86400000)
  end
end
