--[[
heartbeat: record a worker's state and its latest runs, and renew its declarations if they are still in force.

An entry is four values. `ended` and `failed` are ms before now, which are stored as server times.

  'task', name, 'ended duration outcome id', 'failed counts'  add to the task's counts of this hour; failed may be '-'
  'repeat', name, 'ended duration outcome id', ''             set the repeat's last run
  'GET', key, ms, value                                       expect this value, and then renew the key for ms
  'HGET' or 'SCARD', key, field, value                        expect this reply, or '' for none
  'ZSCORE', key, member, ''                                   expect this member

Counts are pairs of an index and a number, all joined by spaces; see emq/monitoring/journal.py. Each is stored as
' index:number'. A key omits the base.

KEYS   1 workers    hash    worker -> its latest batch number and its state
       2 base       string  emq:{q}:
ARGV   1 worker     string  the worker's id
       2 state      string  JSON, or '' if the worker has stopped
       3 batch      int     numbers the runs, so that a batch which is sent again counts once
       then kind, name, first, second  for each entry
BUILT  journal:seen zset    worker -> its latest heartbeat, server ms
       journal:runs:<hour> hash task -> its last run, the time of its last failure, and its counts
       repeat:<name> hash   `run`
       <name>       any     the key of an expectation
REPLY  1                    every expectation holds
       0                    one does not, or the worker had stopped
       EMQARG               batch is malformed, or an entry is incomplete
]]
local workers, base = KEYS[1], KEYS[2]
local worker, state, batch = ARGV[1], ARGV[2], ARGV[3]

-- include: number

local MINUTE_MS, HOUR_MS = 60000, 3600000
local MAX_WORKERS, MAX_TASKS = 1000, 1000

if not whole(batch) or #ARGV % 4 ~= 3 then
  return redis.error_reply('EMQARG batch must be a whole number, and each entry must have four values')
end
local last_batch, last_state = string.match(redis.call('HGET', workers, worker) or '', '^(%d+) (.?)')
if last_state == '' then
  return 0 -- this heartbeat was overtaken by the worker's last one
end
-- include: clock

local hour = digits(math.floor(now / HOUR_MS))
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
  return tonumber(redis.pcall('ZSCORE', key, field) or '') ~= nil
end

local all_hold = true
for i = 4, #ARGV, 4 do
  local kind, name, first, second = unpack(ARGV, i, i + 3)
  if kind ~= 'task' and kind ~= 'repeat' then
    all_hold = holds(kind, base .. name, first, second) and all_hold
  elseif is_new and kind == 'task' then
    add_runs(name, first, second)
  elseif is_new then
    set_last_run(name, first)
  end
end
if all_hold then
  return 1
end
return 0
