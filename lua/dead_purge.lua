--[[
dead_purge: delete the dead letters that died before a given time. Parents are signalled according to on_death.

A job's `dead_at` field is trusted only if it was written by the job's latest claim. EchoMQ does not write that field,
so for a job that EchoMQ dead-lettered, the timestamp in the job's id is used instead.

KEYS   1 dead       zset    dead jobs, all at score 0
       2 base       string  emq:{q}:
ARGV   1 before     int     unix ms
       2 first      string  the eleven base62 digits of the lowest id of that time
       3 after      string  continue after this id; '' at the beginning
       4 limit      int     how many to examine, 1 to 1000
       5 database   int     the number of the caller's database, with which events are marked
BUILT  job:<id>     hash    the job, whose dead_at is valid if `spent` equals `attempts`; and its parent
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
       events       channel one event for each ancestor that dies
       parents      zset    parents that wait for their children
       pending      zset    waiting jobs without a lane
       metrics:failed hash the count of dead-lettered jobs
       deaths       list    records of dead jobs that name a hook
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {removed, looked, last}  jobs deleted, jobs examined, and the last id examined
       EMQARG               before or limit is malformed
FULL   runs: it serves existing work
]]
local dead, base = KEYS[1], KEYS[2]
local before, first, after, limit, database = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

-- include: number
-- include: flow
-- include: discard

before, limit = whole(before), positive(limit)
if not before or not limit or limit > 1000 then
  return redis.error_reply('EMQARG before must be a whole number of ms, and limit one from 1 to 1000')
end

-- include: clock

-- include: ignore_full

local from = after == '' and '-' or '(' .. after
local members = redis.call('ZRANGEBYLEX', dead, from, '+', 'LIMIT', 0, digits(limit))
local removed = 0
for i = 1, #members do
  local id = members[i]
  local job = is_branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'dead_at', 'spent', 'attempts') or {}
  local old = not is_branded(id) or string.sub(id, 4) < first
  if job[1] and job[2] == job[3] then
    old = (whole(job[1]) or 0) < before
  end
  if old then
    if is_branded(id) then
      signal_ancestors(base, id, 'lost', 'it was deleted from the dead letters', now)
      discard(base, id)
    end
    redis.call('ZREM', dead, id)
    removed = removed + 1
  end
end
return { removed, #members, members[#members] or '' }
