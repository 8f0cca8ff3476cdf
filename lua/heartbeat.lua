--[[
heartbeat: record a worker's state and its latest runs, and renew its declarations if they are still in force.
The first heartbeat of each minute that finds waiting jobs also records their number, and the first job of each lane.
One that reports runs and finds no due job deletes those records, so that they describe one unbroken backlog.

An entry is four values. `ended` and `failed` are ms before now, which are stored as server times.

  'task', name, 'ended duration outcome id', 'failed counts'  add to the task's counts of this hour; failed may be '-'
  'jobs', name, 'completed failed dead', 'jobs runs'          add to its counts of this minute, and to its streak
  'postponed', name, runs, ''                                 add to its runs of this minute that ended in Later
  'unknown', name, id, ''                                     note a job of the task that the worker could not run
  'repeat', name, 'ended duration outcome id', ''             set the repeat's last run
  'GET', key, ms, value                                       expect this value, and then renew the key for ms
  'HGET' or 'SCARD', key, field, value                        expect this reply, or '' for none
  'PEXPIRE', key, ms, ''                                      expect this key, and renew it for ms

Counts are pairs of an index and a number, all joined by spaces; see emq/monitoring/journal.py. Each is stored as
' index:number'. A streak is the failures since the task's last success. A key omits the base.

In the reply, `hold` is 1 if every expectation holds, and 0 if one does not or the worker had stopped. `known` is 1 if
the server had an earlier heartbeat of the worker, and otherwise 0.

KEYS   1 workers    hash    worker -> its latest batch number and its state
       2 base       string  emq:{q}:
ARGV   1 worker     string  the worker's id
       2 state      string  JSON, or '' if the worker has stopped
       3 batch      int     numbers the runs, so that a batch which is sent again counts once
       then kind, name, first, second  for each entry
BUILT  journal:seen zset    worker -> its latest heartbeat, server ms
       journal:runs:<hour> hash task -> its last run, the time of its last failure, and its counts
       journal:jobs:<minute> hash outcome and task -> the number of jobs
       journal:streaks hash task -> when its streak began, and its numbers of jobs and runs
       journal:unknown hash task -> a job that waits for a worker that can run it
       journal:backlog list the minute, the due jobs, the finished jobs and the time, newest first
       journal:heads hash   group with due jobs, or '' for pending -> its first job, and since when that has been first
       job:<id>     hash    whether such a job still waits
       repeat:<name> hash   `run`
       pending      zset    waiting jobs without a lane
       meta         hash    `paused`, `rate` and `filling`
       taken        string  permits in use, if the queue has a rate limit
       groups       set     groups whose lane has jobs
       ring         list    groups that can be served
       g:<group>:pending zset a lane
       paused       set     paused groups
       resting      zset    rate-limited groups
       gordered     hash    ordered group -> the scheduled job that blocks its lane
       schedule     zset    job id -> due time
       metrics:completed hash the count
       metrics:failed hash the count
       <name>       any     the key of an expectation
REPLY  {hold, known}        see above
       EMQARG               batch is malformed, or an entry is incomplete
FULL   runs: it serves existing work
]]
local workers, base = KEYS[1], KEYS[2]
local worker, state, batch = ARGV[1], ARGV[2], ARGV[3]

-- include: number

local MINUTE_MS, HOUR_MS = 60000, 3600000
local MAX_WORKERS, MAX_TASKS, MAX_SAMPLES = 1000, 1000, 30
local FEW_LANES = 20 -- so few that they can be counted at every heartbeat

if not whole(batch) or #ARGV % 4 ~= 3 then
  return redis.error_reply('EMQARG batch must be a whole number, and each entry must have four values')
end
local last_batch, last_state = string.match(redis.call('HGET', workers, worker) or '', '^(%d+) (.?)')
if last_state == '' then
  return { 0, 1 } -- this heartbeat was overtaken by the worker's last one
end
-- include: clock

local hour, minute = digits(math.floor(now / HOUR_MS)), digits(math.floor(now / MINUTE_MS))
local seen, runs = base .. 'journal:seen', base .. 'journal:runs:' .. hour

-- A server that is out of memory rejects a script only if its first write may allocate memory, and PEXPIRE does not.
-- The workers that drain such a server must not look dead. It also shows that the account may set an expiry.
redis.call('PEXPIRE', seen, HOUR_MS)
local is_new = tonumber(batch) > tonumber(last_batch or '-1')
-- A stopped worker is backdated, so that it is forgotten in a minute.
redis.call('ZADD', seen, digits(state == '' and now - HOUR_MS + MINUTE_MS or now), worker)
redis.call('HSET', workers, worker, (is_new and batch or last_batch) .. ' ' .. state)
redis.call('PEXPIRE', workers, HOUR_MS)
local forgotten = redis.call('ZRANGEBYSCORE', seen, '-inf', digits(now - HOUR_MS), 'LIMIT', 0, 100)
if not last_batch then
  redis.call('PEXPIRE', seen, HOUR_MS)
  if #forgotten == 0 and redis.call('ZCARD', seen) > MAX_WORKERS then
    forgotten = redis.call('ZRANGE', seen, 0, 0)
  end
end
if #forgotten > 0 then
  redis.call('HDEL', workers, unpack(forgotten))
  redis.call('ZREM', seen, unpack(forgotten))
end

-- Return the later of a stored run and a reported one, in the stored form.
local function later_run(stored, reported)
  local age, rest = string.match(reported, '^(%d+)(.*)')
  local ended = now - tonumber(age)
  return ended < tonumber(string.match(stored or '', '^%d+') or '0') and stored or digits(ended) .. rest
end

local function add_runs(task, run, report)
  local stored = redis.call('HGET', runs, task)
  if not stored and redis.call('HLEN', runs) >= MAX_TASKS then
    task = '(other)'
    stored = redis.call('HGET', runs, task)
  end
  local last_run, failed, counts = string.match(stored or '', '^([^|]*)|(%d+)|(.*)')
  local failure_age, added = string.match(report, '^(%S+) (.*)')
  failed = math.max(tonumber(failed or '0'), now - (whole(failure_age) or now))
  counts = counts or ''
  for index, count in string.gmatch(added, '(%d+) (%d+)') do
    local _, colon = string.find(counts, ' ' .. index .. ':', 1, true)
    if colon then
      local old, after = string.match(counts, '^(%d+)()', colon + 1)
      counts = string.sub(counts, 1, colon) .. digits(tonumber(old) + tonumber(count)) .. string.sub(counts, after)
    else
      counts = counts .. ' ' .. index .. ':' .. count
    end
  end
  redis.call('HSET', runs, task, later_run(last_run, run) .. '|' .. digits(failed) .. '|' .. counts)
  if not stored then
    redis.call('PEXPIRE', runs, digits(25 * HOUR_MS - now % HOUR_MS))
  end
end

local function set_bounded(key, task, value)
  if redis.call('HSET', key, task, value) == 1 and redis.call('HLEN', key) > MAX_TASKS then
    redis.call('HDEL', key, task)
  end
  redis.call('PEXPIRE', key, 25 * HOUR_MS)
end

local jobs, streaks, jobs_size = base .. 'journal:jobs:' .. minute, base .. 'journal:streaks', nil

local function add_count(outcome, task, count)
  jobs_size = jobs_size or redis.call('HLEN', jobs)
  if count ~= '0' then
    redis.call('HINCRBY', jobs, outcome .. (jobs_size < 3 * MAX_TASKS and task or '(other)'), count)
  end
end

local function add_postponed(task, count)
  add_count('postponed ', task, count)
end

local function add_jobs(task, counts, streak)
  local next_count = string.gmatch(counts, '%d+')
  for _, outcome in ipairs({ 'completed ', 'failed ', 'dead ' }) do
    add_count(outcome, task, next_count())
  end
  local new_jobs, new_runs = string.match(streak, '(%d+) (%d+)')
  if new_runs == '0' then
    redis.call('HDEL', streaks, task)
    return
  end
  local continued = string.sub(counts, 1, 2) == '0 ' and redis.call('HGET', streaks, task)
  local since, old_jobs, old_runs = string.match(continued or digits(now) .. ' 0 0', '(%d+) (%d+) (%d+)')
  set_bounded(streaks, task, since .. ' ' .. digits(old_jobs + new_jobs) .. ' ' .. digits(old_runs + new_runs))
end

-- Keep the job that was noted first, because it has waited longest.
local function note_unknown(task, reported)
  local key = base .. 'journal:unknown'
  local id = redis.call('HGET', key, task)
  local job = id and redis.call('HMGET', base .. 'job:' .. id, 'waited', 'state')
  set_bounded(key, task, job and job[1] and job[2] ~= 'dead' and id or reported)
end

local samples, heads = base .. 'journal:backlog', base .. 'journal:heads'

-- A job's age includes its delays and retries. So a lane counts as unserved only while the same job stays first in it.
local function note_heads(groups)
  groups[#groups + 1] = ''
  local stored, fields = redis.call('HMGET', heads, unpack(groups)), {}
  for i, group in ipairs(groups) do
    local id = redis.call('ZRANGE', base .. (group == '' and '' or 'g:' .. group .. ':') .. 'pending', 0, 0)[1]
    if id then
      fields[#fields + 1] = group
      fields[#fields + 1] = string.match(stored[i] or '', '^%S+') == id and stored[i] or id .. ' ' .. digits(now)
    end
  end
  redis.call('DEL', heads)
  redis.call('HSET', heads, unpack(fields))
  redis.call('PEXPIRE', heads, 2 * MINUTE_MS)
end

-- Jobs that a pause or a rate holds back keep a queue from ever being empty. So once a worker has run jobs and can claim
-- no more, count again to see whether the backlog has ended within this minute.
local function sample_backlog(has_run)
  local sampled_minute, sampled_due = string.match(redis.call('LINDEX', samples, 0) or '', '^(%d+) (%d+)')
  local is_sampled = sampled_minute == minute
  local may_have_ended = has_run
    and sampled_due ~= '0'
    and redis.call('EXISTS', base .. 'pending', base .. 'ring') == 0
    and redis.call('SCARD', base .. 'groups') <= FEW_LANES
  if is_sampled and not may_have_ended then
    return
  end
  -- include: count_backlog
  local due = count_backlog()
  if due == 0 then
    redis.call('DEL', samples, heads)
  elseif is_sampled then
    return
  end
  redis.call('LPUSH', samples, table.concat({ minute, digits(due), digits(count_finished()), digits(now) }, ' '))
  redis.call('LTRIM', samples, 0, MAX_SAMPLES - 1)
  redis.call('PEXPIRE', samples, MAX_SAMPLES * MINUTE_MS)
  if due > 0 then
    note_heads(due_groups)
  end
end

local function set_last_run(name, run)
  local record = base .. 'repeat:' .. name
  if redis.pcall('HEXISTS', record, 'template') == 1 then
    redis.call('HSET', record, 'run', later_run(redis.call('HGET', record, 'run'), run))
  end
end

local function holds(command, key, field, value)
  if command == 'GET' then
    return redis.pcall('GET', key) == value and redis.call('PEXPIRE', key, field) == 1
  elseif command == 'HGET' then
    return (redis.pcall('HGET', key, field) or '') == value
  elseif command == 'SCARD' then
    return redis.pcall('SCARD', key) == tonumber(value)
  end
  return redis.call('PEXPIRE', key, field) == 1
end

local RECORDERS = {
  task = add_runs,
  jobs = add_jobs,
  postponed = add_postponed,
  unknown = note_unknown,
  ['repeat'] = set_last_run,
}

local all_hold = true
for i = 4, #ARGV, 4 do
  local kind, name, first, second = unpack(ARGV, i, i + 3)
  if not RECORDERS[kind] then
    all_hold = holds(kind, base .. name, first, second) and all_hold
  elseif is_new then
    RECORDERS[kind](name, first, second)
  end
end
if jobs_size then
  redis.call('PEXPIRE', jobs, 10 * MINUTE_MS)
end
if redis.call('EXISTS', base .. 'pending', base .. 'groups', base .. 'ring') > 0 then
  pcall(sample_backlog, jobs_size ~= nil) -- a damaged lane must not stop the heartbeat
elseif jobs_size then
  redis.pcall('DEL', samples, heads)
end
return { all_hold and 1 or 0, last_batch and 1 or 0 }
