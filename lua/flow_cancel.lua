--[[
flow_cancel: continue cancelling flows: cancel children in this queue, or descendants that an earlier call deferred.

KEYS   1 pending    zset    waiting jobs without a lane, all at score 0
       2 base       string  emq:{q}:
ARGV   1 database   int     the number of the caller's database, with which events are marked
       2.. parent, child, policy, remember    an entry of flow:cancels; the policy is unused, and remember is in ms
BUILT  job:<id>     hash    the child, or one of its descendants
       job:<id>:logs list its log
       job:<id>:lock string a lock held by an EchoMQ worker
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:cancels list    descendants that remain to be cancelled
       events       channel one event for each cancelled descendant
       parents      zset    parents that wait for their children
       g:<group>:pending zset waiting jobs of a lane
       active       zset    jobs in flight
       schedule     zset    delayed jobs
       dead         zset    dead letters
       gactive      hash    group -> jobs in flight
       stopping     zset    lane places of cancelled jobs whose handlers still run
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       de:<dedup>   string  the job that holds a natural key
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {verdict ...}        one for each entry, in input order; a server error on an entry is its verdict
       1                    applied; any remaining work is in flow:cancels
FULL   runs: it serves existing work
]]
local pending, base = KEYS[1], KEYS[2]
local database = ARGV[1]

-- include: number
-- include: error_of
-- include: each
-- include: cancel

-- include: ignore_full

-- Return whether a new job has reused the id of a cancelled job.
local function is_reused(id)
  local job = redis.call('HMGET', base .. 'job:' .. id, 'state', 'abandoned')
  return job[1] and job[1] ~= 'cancelled' and not job[2]
end

local function cancel(i)
  local parent, child, ms = ARGV[i * 4 - 2], ARGV[i * 4 - 1], whole(ARGV[i * 4 + 1]) and ARGV[i * 4 + 1] or '0'
  if search_budget <= 0 then
    cancel_later(base, '', parent, child, ms)
  elseif (parent == child and not is_reused(child)) or (parent ~= child and cancel_child(base, parent, child, ms)) then
    cancel_descendants(base, child, ms)
  end
  return 1
end

local verdicts = each((#ARGV - 1) / 4, cancel)
return verdicts
