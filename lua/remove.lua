--[[
remove: a job leaves the queue for good, wherever it is; the books of its lane are kept, and its parent goes on without it.

KEYS   1 row        hash    the job
       2 base       string  emq:{q}:
ARGV   1 id         string
       2 dedup      string  a key that may name it and is not in its row, '' without one
       3 remember   int     ms that the id of a cancelled job stays taken; '': it is removed, not cancelled
BUILT  job:<id>     hash    its parent, which goes on without it
       job:<id>:logs list   its log goes with it, and what it heard of its children
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash child -> what came of it
       job:<id>:failed hash child -> why it died, and the parent with it
       job:<id>:unsuccessful hash child -> why it died, where the parent goes on without it
       flow:outbox  list    what a parent in another queue is to hear
       parents      zset    parents that wait for their children
       job:<id>:lock string a worker's lock, of a foreign client
       active       zset    it may be in flight
       pending      zset    or wait
       g:<group>:pending zset or wait in its lane
       schedule     zset    or for its time
       dead         zset    or be dead
       gactive      hash    in-flight count of the group
       glimit       hash    limit of the group
       paused       set     parked groups
       ring         list    rota of groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token when the group comes back into the rota, or a parent heard
       wake         list    the same for EchoMQ's consumers, for each lane that comes into the rota
       metrics:failed hash  not touched here: no parent dies of this
       de:<dedup>   string  its natural key, if it names this job
REPLY  1                    removed, or cancelled
       0                    no row, or it was completed and cannot be cancelled
       EMQSTATE             it is dead, and cannot be cancelled
       EMQLOCK              a worker of a foreign client holds its lock
]]
local row, base = KEYS[1], KEYS[2]
local id, dedup, remember = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: place
-- include: dedup
-- include: flow
-- include: beside
-- include: ended

local job = redis.call('HMGET', row, 'group', 'lock', 'dedup', 'state')
local group, lock, state = job[1], job[2], job[4]
if redis.call('EXISTS', row) == 0 or (remember ~= '' and state == 'completed') then
  return 0
end
if remember ~= '' and state == 'cancelled' then
  return 1
end
if remember ~= '' and state == 'dead' then
  return redis.error_reply('EMQSTATE the job is dead: there is nothing to cancel')
end
if lock or redis.call('EXISTS', base .. 'job:' .. id .. ':lock') == 1 then
  return redis.error_reply('EMQLOCK a worker holds a lock on the job')
end

local place = place_of(base, id, group)
tell_parent(base, id, 'removed', '')
-- The row first: a step that is refused half-way leaves a member without a row, which is dropped where it is met.
redis.call('DEL', row, beside(base, id))
if remember ~= '' then
  note_end(row, 'cancelled', remember)
end
if place then
  take_out(base, id, group, place)
end
redis.call('ZREM', base .. 'schedule', id)
redis.call('ZREM', base .. 'dead', id)
redis.call('ZREM', base .. 'parents', id)
free_key(base, id, dedup, true)
free_key(base, id, job[3], true)
keep_books(base, group, place)
return 1
