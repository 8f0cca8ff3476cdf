-- Make the later jobs of an ordered lane wait for a job that is being scheduled. The next claim drops the lane from the ring.
local function block_lane(base, group, id)
  if group and redis.pcall('HEXISTS', base .. 'gordered', group) == 1 then
    redis.call('HSET', base .. 'gordered', group, id)
  end
end
