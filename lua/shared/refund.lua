-- Decrement the rate limit bucket that counted this claim. Return whether that bucket still exists.
local function refund(key, permit, token)
  local bucket = string.match(permit or '', '^' .. token .. ' (%d+)$')
  if not bucket then
    return false
  end
  local head, jobs, tail = string.match(' ' .. (redis.call('GET', key) or ''), '^(.-) ' .. bucket .. ' (%d+)(.*)$')
  if not jobs or jobs == '0' then
    return false
  end
  redis.call('SET', key, string.sub(head .. ' ' .. bucket .. ' ' .. digits(jobs - 1) .. tail, 2), 'KEEPTTL')
  return true
end

-- Refund the rate limit permits of a claim whose job did not start. `job` has its `group`, `permit` and `lane_permit`.
local function refund_permits(job, token)
  local group = job.group
  if job.permit and refund(base .. 'taken', job.permit, token) then
    wake(base)
  end
  if group and job.lane_permit and refund(base .. 'taken:' .. group, job.lane_permit, token) then
    redis.call('ZADD', base .. 'resting', 'XX', 0, group) -- the next claim returns it to the ring
    wake(base)
  end
end
