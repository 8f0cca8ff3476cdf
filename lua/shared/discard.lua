-- Delete a job's row and its related keys. If `keep_children` is set, its `children` hash is kept, so that the caller
-- can cancel the children.
--
-- EchoMQ counts a child's signal without checking that the parent exists, and enqueues the parent when the counter
-- reaches zero. Two precautions keep it from enqueuing a deleted parent. The records of finished children get a time to
-- live instead of being deleted, so repeated signals are still ignored. If some children are unfinished, the counter is
-- set so high that their signals cannot bring it to zero.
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
