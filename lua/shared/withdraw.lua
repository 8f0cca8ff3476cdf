-- include: place
-- include: dedup
-- include: discard
-- include: ended
-- include: unblock

-- Return the fields of a job that `withdraw` and its callers need.
local function read_job(base, id)
  local job = redis.call('HMGET', base .. 'job:' .. id, 'state', 'attempts', 'group', 'dedup', 'after', 'parent', 'lock')
  return {
    state = job[1],
    live = job[2] and true,
    group = job[3],
    dedup = job[4],
    after = job[5],
    parent = job[6],
    locked = job[7] or redis.call('EXISTS', base .. 'job:' .. id .. ':lock') == 1,
  }
end

-- Take a job out of the queue, wherever it is. The job is removed if `remember` is '', and cancelled otherwise.
local function withdraw(base, id, job, remember)
  local place = place_of(base, id, job.group)
  -- Delete the row first. If a later command fails, only an id without a row remains, which is dropped later.
  discard(base, id, remember, remember ~= '' or job.state == 'cancelled')
  if remember ~= '' then
    note_end(base .. 'job:' .. id, 'cancelled', remember)
  end
  if place then
    take_out(base, id, job.group, place)
  end
  redis.call('ZREM', base .. 'schedule', id)
  redis.call('ZREM', base .. 'dead', id)
  redis.call('ZREM', base .. 'parents', id)
  local successor = free_key(base, id, job.dedup, true, job.after)
  ring_update(base, job.group, place)
  pcall(unblock_lane, base, job.group, id)
  if successor then
    -- include: successor
    pcall(promote_successor, base, successor)
  end
end
