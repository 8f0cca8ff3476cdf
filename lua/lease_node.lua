--[[
lease_node: lease the first candidate node id that no other process holds, or renew the caller's lease on it.

KEYS   1 nodes    string  {emq}:node:, never written; slot migration needs a second key
       2 base     string  {emq}:
ARGV   1 owner    string
       2 ttl      int     ms from now
       3.. number         0 to 1023
BUILT  node:<number> string the owner's name
REPLY  n                  the owner holds the nth number until now + ttl
       0                  other owners hold all of them
       EMQARG             ttl is malformed
FULL   runs: a worker needs a node id to serve existing work
]]
local nodes, base = KEYS[1], KEYS[2]
local owner, ttl = ARGV[1], ARGV[2]

-- include: number

ttl = positive(ttl)
if not ttl then
  return redis.error_reply('EMQARG a ttl must be a whole number of ms above 0')
end
for at = 3, #ARGV do
  local number = ARGV[at]
  local node = base .. 'node:' .. number
  local holder = redis.call('GET', node)
  if not holder or holder == owner then
    -- include: ignore_full
    redis.call('SET', node, owner, 'PX', digits(ttl))
    return at - 2
  end
end
return 0
