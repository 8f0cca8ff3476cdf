--[[
repair: one step of a scan for orphaned jobs, whose rows belong to no set, optionally putting them back.

Each job is checked and repaired atomically, so a job that a worker is moving between sets never looks orphaned.

KEYS   1 pending    zset    waiting jobs without a lane, all at score 0
       2 base       string  emq:{q}:
ARGV   1 cursor     string  '0' at first, then the cursor of the previous step
       2 count      int     about how many of the server's keys to examine, 1 to 1000
       3 mode       string  'apply' repairs; anything else writes nothing
BUILT  job:<id>     hash    the job
       job:<id>:dependencies string how many children a parent still waits for
       active       zset    jobs in flight
       schedule     zset    delayed jobs
       dead         zset    dead letters
       deaths       list    records of dead jobs that name a hook
       parents      zset    parents that wait for their children
       g:<group>:pending zset where a job with a group waits
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token when a job becomes ready
       wake         list    the same for EchoMQ's consumers, for each lane that joins the ring
REPLY  {cursor, orphans}    '0' when the scan is complete; {id, state in its row, new state, group or ''} for each
       EMQARG               cursor or count is malformed
FULL   runs: it serves existing work
]]
local pending, base = KEYS[1], KEYS[2]
local cursor, count, mode = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: branded
-- include: reopen
-- include: death

count = positive(count)
if not count or count > 1000 or not string.find(cursor, '^%d+$') then
  return redis.error_reply('EMQARG cursor must be digits, and count a whole number from 1 to 1000')
end

-- include: clock

-- Return the state to which an orphan is restored, or nil for a healthy job.
local function destination(id, state, group)
  if redis.call('ZSCORE', pending, id)
    or (group and redis.call('ZSCORE', base .. 'g:' .. group .. ':pending', id))
    or redis.call('ZSCORE', base .. 'active', id)
    or redis.call('ZSCORE', base .. 'schedule', id)
    or redis.call('ZSCORE', base .. 'dead', id)
  then
    return nil
  end
  if state ~= 'awaiting_children' then
    return state == 'dead' and 'dead' or 'pending'
  end
  -- Use the dependency counter, because EchoMQ does not add its parents to `parents`.
  local children = tonumber(redis.call('GET', base .. 'job:' .. id .. ':dependencies') or '')
  if not children then
    return 'dead' -- its children may not have finished, so an operator must decide
  end
  return children <= 0 and 'pending' or nil
end

local function restore(id, state, group, new_state)
  local row = base .. 'job:' .. id
  if new_state == 'dead' then
    if state ~= 'dead' then
      local reason = 'the count of its unfinished children was lost'
      record_death(base, id, reason)
      redis.call('HSET', row, 'last_error', reason, 'dead_at', digits(now))
    end
    redis.call('ZADD', base .. 'dead', 0, id)
  elseif group then
    redis.call('SADD', base .. 'groups', group)
    redis.call('ZADD', base .. 'g:' .. group .. ':pending', 0, id)
    reopen_lane(base, group) -- the ring may still list a lane whose key was lost
  else
    redis.call('ZADD', pending, 0, id)
    wake(base)
  end
  redis.call('HSET', row, 'state', new_state)
  redis.call('ZREM', base .. 'parents', id)
end

local pattern = string.format('%sjob:*', base)
local step = redis.call('SCAN', cursor == '00' and '0' or cursor, 'MATCH', pattern, 'COUNT', digits(count), 'TYPE', 'hash')
local orphans = {}
for _, row in ipairs(step[2]) do
  local id = string.sub(row, #pattern)
  -- A row without a payload is the marker of a finished job.
  if is_branded(id) and redis.call('HEXISTS', row, 'payload') == 1 then
    local job = redis.call('HMGET', row, 'state', 'group', 'attempts')
    local state, group = job[1] or '', job[2] and is_branded(job[2]) and job[2]
    local new_state = whole(job[3] or '') and destination(id, state, group)
    if new_state and search_budget <= 0 then
      return { cursor == '0' and '00' or cursor, orphans } -- the next step reads this page again; '0' would end the scan
    elseif new_state then
      if mode == 'apply' then
        -- include: ignore_full
        restore(id, state, group, new_state)
      end
      orphans[#orphans + 1] = { id, state, new_state, group or '' }
    end
  end
end
return { step[1], orphans }
