--[[
complete: finish claimed jobs. An error on one job does not affect the others.

Each job leaves a `completed` marker for `remember` ms, so that sending it again is a duplicate. Active jobs are checked one
by one and deleted together.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 base       string  emq:{q}:
ARGV   1 remember   int     ms that the id stays taken; 0: it is free at once
       2.. id, token        pairs: the job, and the fencing token of its claim, then a space and any result
BUILT  job:<id>     hash    the job, or its parent
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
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
       schedule     zset    delayed jobs
REPLY  {settlement ...}     one for each pair, in input order; a server error on a pair is its settlement
       1                    completed
       0                    no job: no row, or it was completed
       EMQARG               remember is malformed; nothing was written
       EMQSTALE             a later claim holds it, or it is neither in flight nor waiting
]]
local active, base = KEYS[1], KEYS[2]
local remember = ARGV[1]

-- include: number
-- include: place
-- include: trouble
-- include: each
-- include: ended

if not whole(remember) then
  return redis.error_reply('EMQARG remember must be a whole number of ms')
end

-- Read all leases with one command. If an id is repeated its entry may be stale, but `check` finds the row gone first.
local ids = {}
for at = 2, #ARGV, 2 do
  ids[#ids + 1] = ARGV[at]
end
local leases = redis.pcall('ZMSCORE', active, unpack(ids)) -- an error reply has no indexed entries

-- Return the reply for a job that cannot be completed. Otherwise return false, followed by its place, its group, its
-- parent, its `spent` field and its result. Parents and jobs with a natural key have `spent` from the start.
local function check(at)
  local id, token, result = ids[at], ARGV[at * 2 + 1], nil
  local job = redis.call('HMGET', base .. 'job:' .. id, 'attempts', 'group', 'parent', 'spent')
  local attempts, group = job[1], job[2]
  if not attempts then
    return 0
  end
  if attempts ~= token and string.sub(token, 1, #attempts + 1) == attempts .. ' ' then
    token, result = attempts, string.sub(token, #attempts + 2)
  end
  if attempts ~= token or token == '0' or token == job[4] then
    return redis.error_reply('EMQSTALE a later claim holds the job, or this one was settled')
  end
  local place = leases[at] and 'active' or place_of(base, id, group)
  if not place then
    return redis.error_reply('EMQSTALE the job is neither in flight nor waiting')
  end
  return false, place, group, job[3], job[4], result
end

-- Write the `completed` markers for deleted rows. Copying the first, with its time to live, takes a third of the time
-- of writing each.
local function note_completed(rows)
  if note_end(rows[1], 'completed', remember) then
    for at = 2, #rows do
      redis.pcall('COPY', rows[1], rows[at])
    end
  end
end

local signal_parent

-- Signal the parent while the child still exists, so that a step that is refused half-way can be repeated.
local function tell_parent_of(id, result)
  if not signal_parent then
    -- Included here because a server defines a script's functions on every call, and most jobs have no parent.
    -- include: flow
    signal_parent = tell_parent
    -- A server that is out of memory rejects a script's first write only if that write can allocate.
    redis.call('PERSIST', base .. 'job:' .. id)
  end
  signal_parent(base, id, 'done', result or id)
end

-- Remove a completed job from the queue. The row goes first: if a missing permission stops the script, that leaves a
-- member without a row, which is dropped when it is found.
local function finish(id, group, place, may_have_more, result)
  local row, dedup = base .. 'job:' .. id, nil
  if may_have_more then
    -- include: discard
    dedup = redis.call('HGET', row, 'dedup')
    discard(base, id, remember)
    redis.pcall('ZREM', base .. 'parents', id) -- still listed if EchoMQ released it
  else
    redis.call('DEL', row, base .. 'job:' .. id .. ':logs')
  end
  if note_end(row, 'completed', remember) and result then
    redis.pcall('HSET', row, 'result', result)
  end
  take_out(base, id, group, place)
  keep_books(base, group, place)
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
local function keep_all_books(flown)
  local groups, lanes, ended, left = {}, {}, {}, {}
  for group in pairs(flown) do
    groups[#groups + 1] = group
  end
  if #groups == 0 then
    return
  end
  local flying = redis.pcall('HMGET', base .. 'gactive', unpack(groups))
  for at = 1, #groups do
    local group = groups[at]
    lanes[at] = base .. 'g:' .. group .. ':pending'
    flying[at] = (tonumber(flying[at] or '') or 0) - flown[group]
    if flying[at] > 0 then
      left[#left + 1], left[#left + 2] = group, flying[at]
    else
      ended[#ended + 1], flying[at] = group, 0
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
  for at = 1, #groups do
    local limit = tonumber(limits[at] or '') or math.huge
    keep_books(base, groups[at], 'active', flown[groups[at]], flying[at], limit)
  end
end

local function write_all(jobs, groups)
  local rows, logs, flown = {}, {}, {}
  for at = 1, #jobs do
    local id, group = jobs[at], groups[at]
    rows[at], logs[at] = base .. 'job:' .. id, base .. 'job:' .. id .. ':logs'
    if group then
      flown[group] = (flown[group] or 0) + 1
    end
  end
  redis.call('DEL', unpack(rows))
  redis.call('DEL', unpack(logs))
  note_completed(rows)
  redis.call('ZREM', base .. 'active', unpack(jobs))
  keep_all_books(flown)
end

-- Finish several active jobs together: all rows, then all leases, then each group's counters. `groups` has false for a
-- job without one. If that fails, finish each job separately. Return the errors by index.
local function finish_all(jobs, groups)
  local failed, whole = {}, pcall(write_all, jobs, groups)
  for at = 1, whole and 0 or #jobs do
    local done, broken = pcall(finish, jobs[at], groups[at], 'active')
    failed[at] = not done and (trouble(broken) or { err = tostring(broken) }) or nil
  end
  return failed
end

local completed, failed = 0, {}
local places, flying, groups, planned = {}, {}, {}, {} -- the jobs to finish together

local function write()
  if #flying > 0 then
    local refused = finish_all(flying, groups)
    for at = 1, #flying do
      failed[places[at]] = refused[at]
      completed = completed + (refused[at] and 0 or 1)
    end
    places, flying, groups, planned = {}, {}, {}, {}
  end
end

local function complete(at)
  local id = ids[at]
  if planned[id] then
    write()
  end
  local refused, place, group, parent, may_have_more, result = check(at)
  if refused then
    return refused
  end
  if parent then
    tell_parent_of(id, result)
  end
  if place == 'active' and #ids > 1 and not may_have_more and not result then
    local next = #flying + 1
    places[next], flying[next], groups[next], planned[id] = at, id, group, true
    return 1
  end
  finish(id, group, place, may_have_more, result)
  completed = completed + 1
  return 1
end

local settlements = each(#ids, complete)
write()
for at, refused in pairs(failed) do
  settlements[at] = refused
end
if completed > 0 then
  count(base, 'completed', completed)
end
return settlements
