--[[
complete: finish claimed jobs. An error on one job does not affect the others.

Each job leaves a `completed` marker for `remember` ms, so that enqueuing its id again is detected as a duplicate.
The marker names the job's task, so that the handles of other tasks cannot read its result; see find_job.lua.
Active jobs are validated one by one, and then deleted in one batch.
If a result has details, its job's `token` argument has the form <token>+<length of details> <details><result>.
A job whose task keeps a history leaves a record there; see shared/record_history.lua.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 base       string  emq:{q}:
ARGV   1 lifetime   string  `remember`, the ms that the id stays taken; 0: it is free at once. A space and `linger` may
                            follow: for that many ms at the end, the marker keeps the id taken but reads as absent.
                            It starts with 'history ' if any job has a record.
       2.. id, token, task  for each job: its id, its fencing token with a space and any result, and its task or ''
BUILT  job:<id>     hash    the job, or its parent
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
       flow:details hash    child -> the details of its result, until its signal is delivered
       events       channel unused, because a completed child fails no ancestor
       parents      zset    parents that wait for their children
       pending      zset    waiting jobs without a lane
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       dead         zset    dead letters
       de:<dedup>   string  the job that holds a natural key
       metrics:completed hash the count of completed jobs
       metrics:failed hash the count of dead-lettered jobs
       completed    hash    task -> the size of its history, how long records are kept, and the maximum size
       completed:<task> zset record -> when its job finished, server ms
       deaths       list    records of dead jobs that name a hook
       schedule     zset    delayed jobs
REPLY  {settlement ...}     one for each job, in input order; a server error on a job is its settlement
       1                    completed
       2                    not yet: send it again. Removing a reaped job from its lane may search the ring.
       0                    no job: no row, or it was completed
       EMQARG               remember is malformed; nothing was written
       EMQSTALE             a later claim holds it, or it is neither in flight nor waiting
FULL   runs: it serves existing work
]]
local active, base = KEYS[1], KEYS[2]
local lifetime = ARGV[1]

-- include: number
-- include: place
-- include: error_of
-- include: each
-- include: ended

local store_records
if string.sub(lifetime, 1, 8) == 'history ' then
  -- include: record_history
  lifetime, store_records = string.sub(lifetime, 9), prepare_records()
end

local remember, linger = string.match(lifetime, '^(%d+) (%d+)$')
remember = remember or lifetime
if not whole(remember) then
  return redis.error_reply('EMQARG remember must be a whole number of ms')
end

-- Read all leases with one command. For an id that appears twice, the second result may be out of date. That is
-- harmless, because `check` sees that the job is already deleted before it looks at the lease.
local ids, rows, size = {}, {}, math.floor(#ARGV / 3)
for i = 1, size do
  local id = ARGV[i * 3 - 1]
  ids[i], rows[i] = id, base .. 'job:' .. id
end
local leases = redis.pcall('ZMSCORE', active, unpack(ids)) -- after an error, every leases[i] is nil

-- Check whether the i-th job can be completed. If not, return the reply for it. Otherwise return false, followed by the
-- job's place, group, parent, `spent` field, result and its details. Parents and jobs with a natural key are created
-- with `spent` set, so the caller treats that field as a sign that there may be extra keys to delete.
local function check(i)
  local id, token, result, details = ids[i], ARGV[i * 3], nil, nil
  local job = redis.call('HMGET', rows[i], 'attempts', 'group', 'parent', 'spent')
  local attempts, group = job[1], job[2]
  if not attempts then
    return 0
  end
  if attempts ~= token and string.sub(token, 1, #attempts + 1) == attempts .. ' ' then
    token, result = attempts, string.sub(token, #attempts + 2)
  elseif attempts ~= token then
    local number, length, start = string.match(token, '^(%d+)%+(%d+) ()')
    if number then
      details, result = string.sub(token, start, start + length - 1), string.sub(token, start + length)
      token = number
    end
  end
  if attempts ~= token or token == '0' or token == job[4] then
    return redis.error_reply('EMQSTALE a later claim holds the job, or this one was settled')
  end
  local place = leases[i] and 'active' or place_of(base, id, group)
  if not place then
    return redis.error_reply('EMQSTALE the job is neither in flight nor waiting')
  end
  return false, place, group, job[3], job[4], result, details
end

-- Write one `completed` marker, and return whether it was written. A result that would never be read is left out.
local function write_marker(row, task, result, details)
  if not note_end(row, 'completed', remember, task) then
    return false
  end
  if linger then
    redis.pcall('HSET', row, 'linger', linger)
  end
  if result and linger ~= remember then
    redis.pcall('HSET', row, 'result', result)
    if details then
      redis.pcall('HSET', row, 'details', details)
    end
  end
  return true
end

-- Write the `completed` markers for the deleted rows of the jobs at `indexes`. Copying a task's first marker, with its
-- time to live, is three times as fast as writing each one, but an account or a server may refuse COPY.
local function write_markers(indexes)
  local first_markers, can_copy, try_call = {}, true, redis.pcall
  for position = 1, #indexes do
    local i = indexes[position]
    local row, task = rows[i], ARGV[i * 3 + 1]
    local first = first_markers[task]
    if first and can_copy then
      can_copy = try_call('COPY', first, row) == 1
    end
    if not (first and can_copy) and write_marker(row, task) then
      first_markers[task] = row
    end
  end
end

local signal_parent, send_to_parent

-- Signal the parent before deleting the child, so that the call can be retried if an error interrupts it.
local function notify_parent(id, parent, result, details)
  if not signal_parent then
    -- Included only in this branch: the server redefines a script's functions on every call, and most jobs have no
    -- parent.
    local database = '' -- A completed child fails no ancestor, so this script publishes no event.
    -- include: flow
    -- include: send_details
    signal_parent, send_to_parent = signal_ancestors, send_details
    -- include: ignore_full
  end
  if details then
    send_to_parent(base, redis.call('HGET', base .. 'job:' .. id, 'parent_queue') or '', parent, id, details)
  end
  signal_parent(base, id, 'done', result or id)
end

-- Remove the i-th job from the queue. Delete the row first: if a missing permission stops the script, that leaves
-- only an id without a row, which is dropped later.
local function finish(i, group, place, has_extra_keys, result, details)
  local id, row, dedup = ids[i], rows[i], nil
  if has_extra_keys then
    -- include: discard
    dedup = redis.call('HGET', row, 'dedup')
    discard(base, id, remember)
    redis.pcall('ZREM', base .. 'parents', id) -- EchoMQ does not remove a parent from this set
  else
    redis.call('DEL', row, base .. 'job:' .. id .. ':logs')
  end
  write_marker(row, ARGV[i * 3 + 1], result, details)
  take_out(base, id, group, place)
  ring_update(base, group, place)
  if dedup then
    -- include: dedup
    local successor = free_key(base, id, dedup)
    if successor then
      -- include: successor
      pcall(promote_successor, base, successor)
    end
  end
end

-- Update the in-flight counts and the ring for several groups at once. `completed_by_group` has each group's number of
-- completed jobs.
local function ring_update_all(completed_by_group)
  local groups, lanes, ended, left = {}, {}, {}, {}
  for group in pairs(completed_by_group) do
    groups[#groups + 1] = group
  end
  if #groups == 0 then
    return
  end
  local flying = redis.pcall('HMGET', base .. 'gactive', unpack(groups))
  for i = 1, #groups do
    local group = groups[i]
    lanes[i] = base .. 'g:' .. group .. ':pending'
    flying[i] = (tonumber(flying[i] or '') or 0) - completed_by_group[group]
    if flying[i] > 0 then
      left[#left + 1], left[#left + 2] = group, flying[i]
    else
      ended[#ended + 1], flying[i] = group, 0
    end
  end
  if #left > 0 then
    redis.pcall('HSET', base .. 'gactive', unpack(left))
  end
  if #ended > 0 then
    redis.pcall('HDEL', base .. 'gactive', unpack(ended))
  end
  if redis.pcall('EXISTS', unpack(lanes)) == 0 then
    return -- the usual case: all of these lanes are empty
  end
  local limits = redis.pcall('HMGET', base .. 'glimit', unpack(groups))
  for i = 1, #groups do
    local limit = tonumber(limits[i] or '') or math.huge
    ring_update(base, groups[i], 'active', completed_by_group[groups[i]], flying[i], limit)
  end
end

local group_of = {} -- by index, for the batched jobs that have one

local function write_all(indexes)
  local jobs, deleted, logs, completed_by_group = {}, {}, {}, {}
  for position = 1, #indexes do
    local i = indexes[position]
    local id, group = ids[i], group_of[i]
    jobs[position], deleted[position], logs[position] = id, rows[i], base .. 'job:' .. id .. ':logs'
    if group then
      completed_by_group[group] = (completed_by_group[group] or 0) + 1
    end
  end
  redis.call('DEL', unpack(deleted))
  redis.call('DEL', unpack(logs))
  write_markers(indexes)
  redis.call('ZREM', base .. 'active', unpack(jobs))
  ring_update_all(completed_by_group)
end

local completed, failed = 0, {}
local batch, batch_size, planned = {}, 0, {} -- the jobs to finish together: their indexes, and their ids as a set

-- Finish the batch of active jobs together: all rows, then all leases, then each group's counters. If that fails,
-- finish each job separately, and add the errors to `failed` by index.
local function flush_batch()
  completed = completed + batch_size
  if batch_size > 0 and not pcall(write_all, batch) then
    for _, i in ipairs(batch) do
      local done, failure = pcall(finish, i, group_of[i], 'active')
      if not done then
        failed[i], completed = error_of(failure) or { err = tostring(failure) }, completed - 1
      end
    end
  end
  batch, batch_size, planned = {}, 0, {}
end

local function complete(i)
  local id = ids[i]
  if planned[id] then
    flush_batch()
  end
  local refused, place, group, parent, has_extra_keys, result, details = check(i)
  if refused then
    return refused
  end
  if place == 'lane' and search_budget <= 0 then
    return 2
  end
  if parent then
    notify_parent(id, parent, result, details)
  end
  if place == 'active' and size > 1 and not has_extra_keys and not result then
    batch_size = batch_size + 1
    batch[batch_size], planned[id] = i, true
    if group then
      group_of[i] = group
    end
    return 1
  end
  finish(i, group, place, has_extra_keys, result, details)
  completed = completed + 1
  return 1
end

local settlements = each(size, complete)
flush_batch()
for i, refused in pairs(failed) do
  settlements[i] = refused
end
if completed > 0 then
  count(base, 'completed', completed)
end
if store_records then
  store_records(settlements)
end
return settlements
