--[[
dead_remove: a dead job is gone, with all it had; its parent goes on without it.

KEYS   1 dead       zset    dead jobs, all at score 0
       2 row        hash    the job
       3 base       string  emq:{q}:
ARGV   1 id         string
BUILT  job:<id>     hash    its parent
       job:<id>:logs list   its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash child -> what came of it
       job:<id>:failed hash child -> why it died, and the parent with it
       job:<id>:unsuccessful hash child -> why it died, where the parent goes on without it
       flow:outbox  list    what a parent in another queue is to hear
       parents      zset    parents that wait for their children
       pending      zset    where a parent waits that waited for this child alone
       metrics:failed hash  not touched here: no parent dies of this
       g:<group>:pending zset the same in its lane
       gactive    hash    in-flight count of the group
       glimit     hash    limit of the group
       paused     set     parked groups
       ring       list    rota of groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq     list    one token when a parent heard
       wake       list    the same for EchoMQ's consumers, for each lane that comes into the rota
REPLY  1                    gone
       0                    no row
       EMQSTATE             it is not dead
]]
local dead, row, base = KEYS[1], KEYS[2], KEYS[3]
local id = ARGV[1]

-- include: number
-- include: flow
-- include: beside

if not redis.call('ZSCORE', dead, id) then
  if redis.call('HEXISTS', row, 'attempts') == 0 then
    return 0
  end
  return redis.error_reply('EMQSTATE the job is not dead')
end
tell_parent(base, id, 'removed', '')
redis.call('DEL', row, beside(base, id))
redis.call('ZREM', dead, id)
return 1
