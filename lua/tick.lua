--[[
tick: report which upkeep a queue needs, so that an idle worker sends one command per tick.

For a caller that waits for work, it also wakes a worker if there are jobs, because EchoMQ's producers wake nobody.

The reply's first four values are above 0 if there are jobs to claim, expired leases, flow signals, and parents, ordered
lanes or histories. `ms` is as in promote.lua, but is also -1 if the queue has no jobs and `awaited` is still the next due
time. `repeats` lists the names and due times of the soonest repeats. `deaths` is above 0 if the hooks of dead jobs must
be enqueued.

KEYS   1 pending    zset    waiting jobs without a lane
       2 base       string  emq:{q}:
ARGV   1 waits      int     1 if the caller waits for a wake token; else 0
       2 copies     int     1 to list as many repeats as the caller copies, so that it sees a change; else 0
       3 awaited    string  a repeat's due time for which the caller has already set a timer, server ms; or ''
       4 trims      int     1 if histories count as a reason to sweep; else 0
BUILT  ring         list    groups that can be served
       resting      zset    rate-limited groups
       meta         hash    `paused`
       active       zset    job id -> lease deadline, server ms
       stopping     zset    lane places of cancelled jobs, by lease deadline
       schedule     zset    job id -> due time
       repeat       zset    name -> next time of repeats with an interval
       cron         zset    the same for repeats with a cron expression
       flow:outbox  list    signals for parents in other queues
       flow:cancels list    descendants that remain to be cancelled
       deaths       list    records of dead jobs that name a hook
       hooks        hash    those records whose hooks have an id
       parents      zset    parents that wait for their children
       completed    hash    tasks that have a history
       gordered     hash    ordered groups
       wake:emq     list    one token if the caller waits and there are jobs
REPLY  {ready, lapsed, signals, sweeps, ms, repeats, deaths}  see above
FULL   runs: it serves existing work
]]
local pending, base = KEYS[1], KEYS[2]
local waits, copies, awaited, trims = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

-- include: wake

local MAX_REPEATS = 1000 -- as in emq/queue/repeat_copies.py

local ring, resting, active, stopping = base .. 'ring', base .. 'resting', base .. 'active', base .. 'stopping'
local outbox, cancels = base .. 'flow:outbox', base .. 'flow:cancels'
local deaths, hooks = base .. 'deaths', base .. 'hooks'
local parents, ordered = base .. 'parents', base .. 'gordered'
local schedule, intervals, cron = base .. 'schedule', base .. 'repeat', base .. 'cron'
local histories = trims == '1' and base .. 'completed' or base -- the base key never exists

-- Some hosts also bill the commands inside a script, so rule out as much as possible with each.
local key_count = redis.call('EXISTS', pending, ring, resting, active, stopping, schedule, outbox, cancels, parents, ordered,
  intervals, cron, deaths, hooks, histories)
if key_count == 0 then
  return { 0, 0, 0, 0, -1, {}, 0 }
end

local function earliest(key)
  return tonumber(redis.call('ZRANGE', key, 0, 0, 'WITHSCORES')[2] or '') or math.huge
end

local repeats, soonest = {}, math.huge
for _, index in ipairs({ cron, intervals }) do
  local times = key_count > 0 and redis.call('ZRANGE', index, 0, copies == '1' and MAX_REPEATS or 0, 'WITHSCORES') or {}
  if #times > 0 then
    key_count, soonest = key_count - 1, math.min(soonest, tonumber(times[2]))
    table.insert(repeats, 1, times)
  end
end
if key_count == 0 and soonest == tonumber(awaited) then
  return { 0, 0, 0, 0, -1, repeats, 0 }
end
-- include: clock

local ready, lapsed, signals, sweeps, records = 0, 0, 0, 0, 0
if key_count > 0 then -- the other keys hold jobs
  if redis.call('EXISTS', pending, ring, resting) > 0 and not redis.call('HGET', base .. 'meta', 'paused') then
    ready = 1
  end
  if ready == 1 and waits == '1' then
    -- include: ignore_full
    wake(base)
  end
  lapsed = math.min(earliest(active), earliest(stopping)) <= now and 1 or 0
  signals = redis.call('EXISTS', outbox, cancels, deaths, hooks)
  sweeps = redis.call('EXISTS', parents, ordered, histories)
  records = signals > 0 and redis.call('EXISTS', deaths, hooks) or 0
  soonest = math.min(soonest, earliest(schedule))
end
local left = soonest < math.huge and math.min(math.max(0, soonest - now), 86400000) or -1
return { ready, lapsed, signals - records, sweeps, left, repeats, records }
