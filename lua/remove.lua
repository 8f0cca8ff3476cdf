--[[
remove: remove or cancel a job, wherever it is.

The parent of a removed job continues without it, and its children run on their own. The parent of a cancelled job is
signalled according to the job's on_death, and the job's descendants are cancelled too.

KEYS   1 row        hash    the job
       2 base       string  emq:{q}:
ARGV   1 id         string
       2 dedup      string  a natural key that may name it and is not in its row, or ''
       3 remember   int     ms that the id of a cancelled job stays taken; '' to remove the job instead
       4 task       string  the task that the job must call, or '' for any job
       5 database   int     the number of the caller's database, with which events are marked
       6 expected   string  the state that the job must be in, as emq.State names it, or '' for any state
BUILT  job:<id>     hash    its ancestors and descendants
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:lock string a lock held by an EchoMQ worker
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
       parents      zset    parents that wait for their children
       active       zset    jobs in flight
       pending      zset    waiting jobs without a lane
       g:<group>:pending zset waiting jobs of a lane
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
       metrics:failed hash the count of dead-lettered jobs
       deaths       list    records of dead jobs that name a hook
       de:<dedup>   string  the job that holds a natural key
       flow:cancels list    descendants that remain to be cancelled
       events       channel one event for each cancelled descendant or failed ancestor
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                    removed or cancelled
       2                    cancelled, and flow:cancels has work left
       0                    no row, or the job has completed and cannot be cancelled
       -1                   `task` has no job with this id
       EMQSTATE             the job is not in the expected state, or is dead and cannot be cancelled
       EMQLOCK              an EchoMQ worker holds its lock
FULL   runs: it serves existing work
]]
local row, base = KEYS[1], KEYS[2]
local id, dedup, remember, task, database, expected = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6]

-- include: number
-- include: withdraw
-- include: flow
-- include: cancel
-- include: find_job
-- include: state_of

if task ~= '' and not find_job(base, id, task) then
  return -1
end
local job, cancelling = read_job(base, id), remember ~= ''
if redis.call('EXISTS', row) == 0 or (cancelling and job.state == 'completed') then
  return 0
end
if expected ~= '' then
  local state = state_of(base, id, job.state, job.group)
  state = state == 'lane' and 'pending' or state
  if state ~= expected then
    return redis.error_reply('EMQSTATE the job was ' .. expected .. ', but is now ' .. state .. ', so it was left as it is')
  end
end
if cancelling and job.state == 'dead' then
  return redis.error_reply('EMQSTATE the job is a dead letter, so there is nothing to cancel')
end
if job.locked and job.state ~= 'cancelled' then
  return redis.error_reply('EMQLOCK a worker holds a lock on the job')
end

-- include: clock
-- include: ignore_full

if not cancelling or job.state ~= 'cancelled' then
  signal_ancestors(base, id, cancelling and 'lost' or 'removed', 'it was cancelled', now)
  withdraw(base, id, job, remember)
  free_key(base, id, dedup, true)
end
if cancelling then
  cancel_descendants(base, id, remember)
  if redis.call('EXISTS', base .. 'flow:cancels') == 1 then
    return 2
  end
end
return 1
