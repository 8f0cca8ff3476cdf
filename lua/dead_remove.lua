--[[
dead_remove: delete a dead letter. Its parent, if any, is signalled as for a lost child, according to on_death.

KEYS   1 dead       zset    dead jobs, all at score 0
       2 row        hash    the job
       3 base       string  emq:{q}:
ARGV   1 id         string
       2 database   int     the number of the caller's database, with which events are marked
BUILT  job:<id>     hash    its parent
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
REPLY  1                    deleted
       0                    no row
       EMQSTATE             it is not dead
FULL   runs: it serves existing work
]]
local dead, row, base = KEYS[1], KEYS[2], KEYS[3]
local id, database = ARGV[1], ARGV[2]

-- include: number
-- include: flow
-- include: discard

if not redis.call('ZSCORE', dead, id) then
  if redis.call('HEXISTS', row, 'attempts') == 0 then
    return 0
  end
  return redis.error_reply('EMQSTATE the job is not dead')
end

-- include: clock

-- include: ignore_full
signal_ancestors(base, id, 'lost', 'it was deleted from the dead letters', now)
discard(base, id)
redis.call('ZREM', dead, id)
return 1
