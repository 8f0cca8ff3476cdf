-- An ordered lane is blocked while its current job is scheduled for a retry or a delay. `gordered` maps each ordered group
-- to that job. The job's state is checked too, so a stale entry from another client blocks nothing.

-- Whether the job `id`, read from `gordered`, blocks the lane of `group`.
local function blocks_lane(base, group, id)
  return id
    and id ~= ''
    and redis.call('ZSCORE', base .. 'schedule', id)
    and redis.call('HGET', base .. 'job:' .. id, 'group') == group
end
