--[[
dead_purge: jobs that died before a moment are gone, with all they had; their parents go on without them.

When a job died is in its row, and true if its last claim ended there; one that a foreign client buried is as old as its id.

KEYS   1 dead       zset    dead jobs, all at score 0
       2 base       string  emq:{q}:
ARGV   1 before     int     unix ms
       2 first      string  the eleven base62 digits of the first id minted then
       3 after      string  go on after this id; '' at the beginning
       4 limit      int     look at so many, 1 to 1000
BUILT  job:<id>     hash    dead_at, which is its last holder's where `spent` is `attempts`; and the parent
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
REPLY  {removed, looked, last}  how many are gone, how many were looked at, the last id of these
       EMQARG               before or limit is malformed
]]
local dead, base = KEYS[1], KEYS[2]
local before, first, after, limit = ARGV[1], ARGV[2], ARGV[3], ARGV[4]

-- include: number
-- include: flow
-- include: beside

before, limit = whole(before), positive(limit)
if not before or not limit or limit > 1000 then
  return redis.error_reply('EMQARG a moment is a whole number of ms, a limit one from 1 to 1000')
end

local from = after == '' and '-' or '(' .. after
local members = redis.call('ZRANGEBYLEX', dead, from, '+', 'LIMIT', 0, digits(limit))
local removed = 0
for at = 1, #members do
  local id = members[at]
  local job = branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'dead_at', 'spent', 'attempts') or {}
  local old = not branded(id) or string.sub(id, 4) < first
  if job[1] and job[2] == job[3] then
    old = (whole(job[1]) or 0) < before
  end
  if old then
    if branded(id) then
      tell_parent(base, id, 'removed', '')
      redis.call('DEL', base .. 'job:' .. id, beside(base, id))
    end
    redis.call('ZREM', dead, id)
    removed = removed + 1
  end
end
return { removed, #members, members[#members] or '' }
