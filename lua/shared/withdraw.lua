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

-- Take a job out of the queue, wherever it is. With `remember` it is cancelled, and with '' it is removed.
local function withdraw(base, id, job, remember)
  local place = place_of(base, id, job.group)
  -- The row goes first: a step that is refused half-way leaves a member without a row, which is dropped when it is found.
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
