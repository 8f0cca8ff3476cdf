--[[
flow_deliver: parents hear what their children in other queues came to; each word counts once, however often it is said.

KEYS   1 pending    zset    where a parent waits once its children have finished
       2 base       string  emq:{q}:
ARGV   1.. parent, child, policy, words    '' and the result of a child that is done; 'fp' or 'id' and why it died
BUILT  job:<id>     hash    the parent
       job:<id>:dependencies string how many children it still waits for
       job:<id>:processed hash child -> what came of it
       job:<id>:failed hash child -> why it died, and the parent with it
       job:<id>:unsuccessful hash child -> why it died, where the parent goes on without it
       flow:outbox  list    what the parent's own parent in another queue is to hear
       parents      zset    parents that wait for their children
       dead         zset    where a parent goes whose child died
       metrics:failed hash  the count
       g:<group>:pending zset the same in its lane
       gactive    hash    in-flight count of the group
       glimit     hash    limit of the group
       paused     set     parked groups
       ring       list    rota of groups that can be served
       groups     set     groups whose lane has jobs
       wake:emq     list    one token when a parent can be claimed
       wake       list    the same for EchoMQ's consumers, for each lane that comes into the rota
REPLY  {verdict ...}        one for each, in input order; a server's own error on one is its verdict
       1                    it was said, to whoever may still want to hear it
]]
local pending, base = KEYS[1], KEYS[2]

-- include: number
-- include: trouble
-- include: each
-- include: flow
-- include: clock

local function deliver(at)
  local parent, child, policy, words = ARGV[4 * at - 3], ARGV[4 * at - 2], ARGV[4 * at - 1], ARGV[4 * at]
  local why = hear(base, parent, child, policy, words, now)
  if why then
    tell_parent(base, parent, 'died', why, now)
  end
  return 1
end

local verdicts = each(#ARGV / 4, deliver)
return verdicts
