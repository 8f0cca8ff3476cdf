--[[
key_enqueue: add a job with a natural key, which only one job can hold at a time.

If another job holds the key, no job is added, unless the call uses debouncing. With debouncing, a holder that is still
waiting gets the new payload and a new due time, and the new id keeps a marker that names the holder. If the holder is
running, the new job takes over the key, but does not start until the running job has ended.

A delayed job holds its key from this call, and the key's time to live starts when the job is due.

KEYS   1 row       hash    the job
       2 pending   zset    waiting jobs, all at score 0
       3 schedule  zset    job id -> due time, server ms
       4 base      string  emq:{q}:
ARGV   1 id        string  JOB id
       2 payload   bytes
       3 dedup     string  the key
       4 ttl       int     ms that the job holds the key once it is due, even after it ends; 0: until it ends
       5 quiet     int     debounce: the last job wins, and is due after this many ms without another; '': the first wins
       6 remember  int     ms that a debounced id stays taken after passing on its payload; 0: it is free at once
       7 group     string  its lane, or ''
       8 mode      string  'at' or 'in'
       9 ms        int     'at': unix ms when a new job is due; 'in': ms from now, 0: it is claimable at once
BUILT  de:<dedup>  string  the job that has the key
       job:<id>    hash    that job
       g:<group>:pending zset the lane
       gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       paused     set     paused groups
       ring       list    groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq   list    one token if no job was waiting, or this one is due first
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {1, id}             the job is new, and has the key
       {0, id}             no job was added; that job has the key, and the new payload if debounced
       EMQKIND             the id is not JOB-namespaced
       EMQARG              the mode or a number is malformed
FULL   refused: it admits new work
]]
local row, pending, schedule, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local id, payload, dedup, ttl, quiet, remember, group, mode, ms = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7], ARGV[8], ARGV[9]

-- include: number
-- include: branded
-- include: wake
-- include: first_due
-- include: create
-- include: ended

if string.sub(id, 1, 3) ~= 'JOB' then
  return redis.error_reply('EMQKIND a job id must begin with JOB')
end
local last_wins = quiet ~= ''
quiet = not last_wins and 0 or whole(quiet)
if not whole(ttl) or not whole(remember) or not quiet then
  return redis.error_reply('EMQARG ttl, quiet and remember must be whole numbers of ms')
end
ms = whole(ms)
if not ms or (mode ~= 'at' and mode ~= 'in') then
  return redis.error_reply("EMQARG mode must be 'at' or 'in', and ms a whole number")
end

-- include: clock

-- Return 'waiting' or 'running' for the job that holds the key, or nil if it has ended; another client may have ended
-- it without releasing the key. A job whose lease has expired counts as running, because its worker may still settle
-- it.
local function holder_state_of(id)
  local job = is_branded(id) and redis.call('HMGET', base .. 'job:' .. id, 'payload', 'state', 'attempts', 'spent')
    or {}
  if not job[1] or job[2] == 'dead' then
    return nil
  end
  return (job[2] == 'pending' or job[2] == 'scheduled') and job[3] == (job[4] or '0') and 'waiting' or 'running'
end

-- With no debounce delay, a job that waits for its predecessor is already due. Set its `due` field, so that the script
-- that ends the predecessor makes this job claimable immediately.
local function mark_due(row)
  if quiet == 0 and redis.call('HEXISTS', row, 'after') == 1 then
    redis.call('HSET', row, 'due', digits(now))
  end
end

-- Replace a waiting job's payload and due time. Its checkpoint belongs to the old payload, so it is deleted.
local function replace(id)
  redis.call('HSET', base .. 'job:' .. id, 'payload', payload)
  redis.call('HDEL', base .. 'job:' .. id, 'checkpoint', 'due')
  mark_due(base .. 'job:' .. id)
  if redis.call('ZADD', schedule, 'XX', 'CH', digits(now + quiet), id) == 1 then
    wake_if_first(base, schedule, id)
  end
end

local holder = redis.call('GET', base .. 'de:' .. dedup)
if is_known(row) then
  return { 0, redis.call('HGET', row, 'folded_into') or holder or id }
end
local holder_state = holder and holder_state_of(holder)
if last_wins and holder_state == 'waiting' then
  replace(holder)
  if note_end(row, 'completed', remember) then
    redis.pcall('HSET', row, 'folded_into', holder)
  end
  return { 0, holder }
end
if not last_wins and holder and (holder_state or redis.call('PTTL', base .. 'de:' .. dedup) > 0) then
  return { 0, holder }
end

local due = mode == 'at' and ms or now + ms + quiet

-- Set the key first. If the script stops after that, the key names a job without a row, and so counts as free.
redis.call('SET', base .. 'de:' .. dedup, id)
if ttl ~= '0' then
  redis.call('PEXPIRE', base .. 'de:' .. dedup, digits(math.max(0, due - now) + whole(ttl)))
end
if due > now or holder_state then
  redis.call('ZADD', schedule, digits(due), id)
  redis.call('HSET', row, 'state', 'scheduled', 'attempts', '0', 'payload', payload)
  if holder_state then
    redis.call('HSET', row, 'after', holder) -- promote.lua holds this job back until the holder has ended
    mark_due(row)
  end
  if group ~= '' then
    redis.call('HSET', row, 'group', group)
  end
  wake_if_first(base, schedule, id)
else
  create_job(base, id, payload, group)
end
-- `spent` tells complete.lua to release the key.
redis.call('HSET', row, 'dedup', dedup, 'spent', '0')
return { 1, id }
