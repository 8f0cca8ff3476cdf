-- Whether a job can still run: it exists and is not a dead letter. `id` may be false.
local function is_unfinished(base, id)
  local job = id and redis.pcall('HMGET', base .. 'job:' .. id, 'attempts', 'state') or {}
  return job[1] and job[2] ~= 'dead'
end
