-- include: place
-- include: dedup
-- include: discard
-- include: ended
-- include: unblock
-- include: task_of

-- Return the fields of a job that `withdraw` and its callers need.
local function read_job(base, id)
  local row = base .. 'job:' .. id
  local job = redis.call('HMGET', row, 'state', 'attempts', 'group', 'dedup', 'after', 'parent', 'lock', 'holder')
  return {
    state = job[1],
    live = job[2] and true,
    group = job[3],
    dedup = job[4],
    after = job[5],
    parent = job[6],
    locked = job[7] or redis.call('EXISTS', base .. 'job:' .. id .. ':lock') == 1,
    worker_token = job[8] == job[2] and job[8],
  }
end

-- Keep an active job's place in its lane until its worker reports that the handler has ended, or its lease expires.
-- Return whether the place was kept. Other clients never send that report, so their jobs keep no place.
local function keep_place(base, id, job)
  local deadline = job.group and job.worker_token and redis.call('ZSCORE', base .. 'active', id)
  local place = deadline and id .. ' ' .. job.worker_token .. ' ' .. job.group
  return place and redis.pcall('ZADD', base .. 'stopping', deadline, place) == 1
end

-- Return the name of a job's task, for its marker. The server copies the whole payload into the script, so this counts
-- against the `search_budget`.
local function task_for_marker(base, id)
  local task, size = task_of(base .. 'job:' .. id)
  search_budget = search_budget - size / 8
  return task
end

-- Take a job out of the queue, wherever it is. The job is removed if `remember` is '', and cancelled otherwise.
local function withdraw(base, id, job, remember)
  local place, task = place_of(base, id, job.group), remember ~= '' and task_for_marker(base, id)
  -- Delete the row first. If a later command fails, only an id without a row remains, which is dropped later.
  discard(base, id, remember, remember ~= '' or job.state == 'cancelled')
  if remember ~= '' then
    note_end(base .. 'job:' .. id, 'cancelled', remember, task)
  end
  local is_kept = keep_place(base, id, job)
  if place then
    take_out(base, id, job.group, place)
  end
  redis.call('ZREM', base .. 'schedule', id)
  redis.call('ZREM', base .. 'dead', id)
  redis.call('ZREM', base .. 'parents', id)
  local successor = free_key(base, id, job.dedup, true, job.after)
  if not is_kept then
    ring_update(base, job.group, place)
  end
  pcall(unblock_lane, base, job.group, id)
  if successor then
    -- include: successor
    pcall(promote_successor, base, successor)
  end
end
