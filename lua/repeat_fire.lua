--[[
repeat_fire: enqueue one occurrence of a repeat and set its next time, in one step. A second caller changes nothing.

KEYS   1 pending  zset    waiting jobs, all at score 0
       2 base     string  emq:{q}:
ARGV   1 name     string  the repeat's name
       2 due      int     the due time of this occurrence, server ms; 'now' for an extra one
       3 following int    the next due time; an extra occurrence leaves it as it is
       4 new      string  JOB id of its job
       5 lane     string  the lane of the task that the payload calls, or ''; for an undeclared repeat without a lane
       6 unsure   int     1 to use that lane only while a worker declares a limit or a rate for it; else 0
       7 scheduled string the payload member that says when the job was due, with its comma; only a task's call gets it
BUILT  repeat     zset    name -> next time of repeats with an interval
       cron       zset    the same for repeats with a cron expression
       repeat:<name> hash the repeat
       declared:<name> string exists if the repeat belongs to a periodic task
       declared:lane:<group> string exists while a worker declares the lane's limit or rate
       job:<id>   hash    the job, or an earlier job of the repeat
       g:<group>:pending zset its lane, if it has one
       gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       paused     set     paused groups
       ring       list    groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq   list    one token if no job was waiting
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  1                  enqueued
       2                  skipped, because the previous job is unfinished
       3                  enqueued, although the previous three jobs of a declared repeat are unfinished
       0                  another caller was first, or the repeat was cancelled or replaced
       EMQARG             a time is malformed, or `following` is not later than `due`
FULL   refused: it admits new work
]]
local pending, base = KEYS[1], KEYS[2]
local name, due, following, new, lane, unsure, scheduled = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7]

-- include: number
-- include: branded
-- include: create
-- include: unfinished

-- Put `scheduled` into a task's call, before its stamp and its trace context. An argument with the name of one of those
-- members never matches, because one more brace follows it.
local function with_due_time(payload)
  local is_call = string.sub(payload, 1, 9) == '{"task":"' and string.find(payload, '","arguments":{', 1, true)
  if not is_call or string.sub(payload, -1) ~= '}' then
    return payload
  end
  local tail = math.max(1, #payload - 16384) -- matching a pattern in all of a large payload would block other clients
  local start = string.find(payload, ',"project":"[^"]*"}$', tail)
    or string.find(payload, ',"project":"[^"]*","trace":{[^{}]*}}$', tail)
    or string.find(payload, ',"trace":{[^{}]*}}$', tail)
    or #payload
  return string.sub(payload, 1, start - 1) .. scheduled .. string.sub(payload, start)
end

local is_extra = due == 'now'
due, following = whole(due), whole(following)
if not is_extra and (not due or not following or following <= due) then
  return redis.error_reply('EMQARG the next time must be later than the due time, in whole ms')
end

local times = base .. 'repeat'
local time = redis.call('ZSCORE', times, name)
if time and redis.call('ZSCORE', base .. 'cron', name) then
  redis.call('ZREM', base .. 'cron', name) -- left behind if EchoMQ replaced a cron repeat
elseif not time then
  times = base .. 'cron'
  time = redis.call('ZSCORE', times, name)
end
if not time or (not is_extra and math.floor(tonumber(time)) ~= due) then
  return 0
end
following = is_extra and time or digits(following)
local record = redis.call('HMGET', base .. 'repeat:' .. name, 'template', 'group', 'overlap', 'last', 'recent')
local payload, group, exclusive = record[1], record[2], record[3] == '0'
if not payload then
  redis.call('ZREM', times, name)
  return 0
end
if exclusive and is_unfinished(base, record[4]) then
  redis.call('ZADD', times, following, name)
  if not is_extra then
    redis.call('HSET', base .. 'repeat:' .. name, 'blocker', record[4])
  end
  return 2
end
-- This write is a no-op that checks permissions. A caller that cannot update the due time would otherwise add a job on
-- every call.
redis.call('ZADD', times, time, name)
local takes_lane = lane ~= '' and (group or '') == ''
local is_declared = (takes_lane or not exclusive) and redis.call('EXISTS', base .. 'declared:' .. name) == 1
if takes_lane and not is_declared then
  group = lane
  if unsure == '1' and redis.call('EXISTS', base .. 'declared:lane:' .. group) == 0 then
    group = ''
  end
end
local piles_up = false
if exclusive then
  redis.call('HSET', base .. 'repeat:' .. name, 'last', new)
elseif is_declared then -- other repeats keep exactly EchoMQ's fields
  local first, second, third = string.match(record[5] or '', '^(%w*) ?(%w*) ?(%w*)') -- newest first
  piles_up = third ~= '' and is_unfinished(base, first) and is_unfinished(base, second) and is_unfinished(base, third)
  redis.call('HSET', base .. 'repeat:' .. name, 'recent', new .. ' ' .. first .. ' ' .. second)
end
create_job(base, new, with_due_time(payload), group and is_branded(group) and group or '')
redis.call('ZADD', times, following, name)
if piles_up then
  return 3
end
return 1
