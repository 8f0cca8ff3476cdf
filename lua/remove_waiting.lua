--[[
remove_waiting: remove jobs that are pending, in a lane or scheduled. A running job is kept.

As after a cancellation, each id stays taken, so that a producer or an outbox that sends it again adds nothing, and each
parent is signalled according to on_death. Descendants are not touched.

The script stops early if its work is costly. The caller then sends the remaining jobs again.

KEYS   1 schedule   zset    delayed jobs
       2 base       string  emq:{q}:
ARGV   1 remember   int     ms that the ids stay taken
       2 database   int     the number of the caller's database, with which events are marked
       3.. id       a job
BUILT  job:<id>     hash    the job, its ancestors, and a debounced successor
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
       dead         zset    dead letters
       gactive      hash    group -> jobs in flight
       stopping     zset    unused, because no removed job is running
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       metrics:failed hash the count of dead-lettered jobs
       deaths       list    records of dead jobs that name a hook
       de:<dedup>   string  the job that holds a natural key
       events       channel one event for each removed job or failed ancestor
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {verdict ...}        for each job examined: 1 if it was removed, 2 if it is running, or 0 if it has ended
       EMQARG               remember is malformed
FULL   runs: it serves existing work
]]
local schedule, base = KEYS[1], KEYS[2]
local remember, database = ARGV[1], ARGV[2]

-- include: number
-- include: withdraw
-- include: flow
-- include: publish

if not whole(remember) then
  return redis.error_reply('EMQARG remember must be a whole number of ms')
end

-- include: clock

-- include: ignore_full
local verdicts = {}
for i = 3, #ARGV do
  local id = ARGV[i]
  local job = read_job(base, id)
  local place = place_of(base, id, job.group)
  if place == 'active' or job.locked then
    verdicts[i - 2] = 2
  elseif job.live and (place or redis.call('ZSCORE', schedule, id)) then
    local task = task_for_marker(base, id)
    signal_ancestors(base, id, 'lost', 'it was removed', now)
    withdraw(base, id, job, '')
    note_end(base .. 'job:' .. id, 'cancelled', remember, task)
    publish_event(base, 'cancelled', id)
    verdicts[i - 2] = 1
  else
    verdicts[i - 2] = 0
  end
  if search_budget <= 0 then
    break
  end
end
return verdicts
