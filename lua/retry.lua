--[[
retry: record a failed attempt. The job is scheduled again, or dead-lettered if it has no attempts left.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 schedule   zset    job id -> due time, server ms
       3 dead       zset    dead jobs, all at score 0
       4 row        hash    the job
       5 base       string  emq:{q}:
ARGV   1 id         string
       2 token      int     the fencing token of the claim
       3 delay      int     ms from now, 0 or more
       4 max        int     the job is dead-lettered after this many counted attempts, 1 or more
       5 reason     string  stored as last_error; its beginning is added to the history
       6 trace      string  replaces the stored traceback; '' if there is none
       7 database   int     the number of the caller's database, with which events are marked
BUILT  job:<id>     hash    its ancestors, and a debounced successor
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
       events       channel one event for each ancestor that dies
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
       de:<dedup>   string  the job that holds a natural key
       metrics:failed hash the count of dead-lettered jobs
       deaths       list    records of dead jobs that name a hook
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  scheduled            the job is scheduled
       dead                 the job is a dead letter
       {parent ...}         the job is a dead letter, and so are these ancestors: {id, reason, start of payload}
       0                    no row
       EMQSTALE             a later claim holds it, or it is neither in flight nor waiting
       EMQARG               delay or max is malformed
FULL   runs: it serves existing work
]]
local active, schedule, dead, row, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local id, token, delay, max, reason, trace, database = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7]

-- include: number
-- include: wake
-- include: first_due
-- include: place
-- include: block
-- include: dedup

-- Append a line to the history and keep the last ten. Each line is the server time in ms, the attempt and the reason.
local function append_history(history, line)
  local lines = {}
  for old in string.gmatch(history or '', '[^\n]+') do
    lines[#lines + 1] = old
  end
  lines[#lines + 1] = line
  return table.concat(lines, '\n', math.max(1, #lines - 9))
end

delay, max = whole(delay), positive(max)
if not delay or not max then
  return redis.error_reply('EMQARG delay must be a whole number of ms, and max a whole number above 0')
end
local job = redis.call('HMGET', row, 'attempts', 'group', 'parent', 'uncounted', 'history', 'spent', 'dedup', 'waited')
local attempts, group, parent, uncounted = job[1], job[2], job[3], job[4]
if not attempts then
  return 0
end
if attempts ~= token or token == '0' or token == job[6] then
  return redis.error_reply('EMQSTALE a later claim holds the job, or this one was settled')
end
local exhausted = tonumber(attempts) - (whole(uncounted) or 0) >= max
local place = place_of(base, id, group)
if not place then
  return redis.error_reply('EMQSTALE the job is neither in flight nor waiting')
end
redis.call('ZCARD', exhausted and dead or schedule) -- fail on a wrong type before any write

-- include: clock

-- include: ignore_full
if exhausted then
  -- include: death
  record_death(base, id, reason)
end
local dead_ancestors = {}
if exhausted and parent then
  -- include: flow
  -- include: failed_parents
  signal_ancestors(base, id, 'died', reason, now) -- first, so that an interrupted call can be repeated
  dead_ancestors = take_failed_parents(base)
end
local line = digits(now) .. ' ' .. attempts .. ' ' .. string.gsub(string.sub(reason, 1, 200), '%c', ' ')
local history = append_history(job[5], line)
redis.call('HSET', row, 'last_error', reason, 'history', history, 'spent', token, 'traceback', trace)
if job[8] then
  redis.pcall('HDEL', row, 'waited')
end
if exhausted then
  redis.call('HSET', row, 'state', 'dead', 'dead_at', digits(now))
  redis.pcall('HDEL', row, 'excused') -- EchoMQ does not clear this field when it requeues a job
  redis.call('ZADD', dead, 0, id)
else
  block_lane(base, group, id)
  redis.call('HSET', row, 'state', 'scheduled')
  redis.call('ZADD', schedule, digits(now + delay), id)
end
take_out(base, id, group, place)
ring_update(base, group, place)
if exhausted then
  count(base, 'failed', 1)
  local successor = free_key(base, id, job[7])
  if successor then
    -- include: successor
    pcall(promote_successor, base, successor)
  end
  if #dead_ancestors > 0 then
    return { unpack(dead_ancestors) }
  end
  return 'dead'
end
if delay == 0 then
  wake(base)
else
  wake_if_first(base, schedule, id)
end
return 'scheduled'
