--[[
counts: return a snapshot of the number of jobs in each state.

KEYS   1 pending    zset    waiting jobs without a lane
       2 active     zset    jobs in flight
       3 schedule   zset    scheduled jobs
       4 dead       zset    dead jobs
       5 base       string  emq:{q}:
ARGV   1 limit      int     count the jobs of at most this many lanes, 1 to 1000
BUILT  ring         list    groups whose lane can be served
       groups       set     groups whose lane has jobs
       paused       set     paused groups
       gactive      hash    groups that have jobs in flight
       glimit       hash    groups that have a limit
       g:<group>:pending zset a lane
       metrics:completed hash the count
       metrics:failed hash the count
       metrics:dropped hash the count
       parents      zset    parents that wait for their children
REPLY  {pending, active, scheduled, dead, completed, failed, dropped, in_lanes, parents}  in_lanes is -1 beyond limit
       EMQARG               limit is malformed
]]
local pending, active, schedule, dead, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local limit = ARGV[1]

-- include: number

limit = positive(limit)
if not limit or limit > 1000 then
  return redis.error_reply('EMQARG a limit must be a whole number from 1 to 1000')
end
-- Count every group that any of these keys lists, because a group may be missing from one of them.
local lists = {
  { 'LLEN', 'LRANGE', base .. 'ring', 0, -1 },
  { 'SCARD', 'SMEMBERS', base .. 'groups' },
  { 'SCARD', 'SMEMBERS', base .. 'paused' },
  { 'HLEN', 'HKEYS', base .. 'gactive' },
  { 'HLEN', 'HKEYS', base .. 'glimit' },
}
local in_lanes, seen = 0, {}
for i = 1, #lists do
  if redis.call(lists[i][1], lists[i][3]) > limit then
    in_lanes = -1
  end
end
for i = 1, in_lanes < 0 and 0 or #lists do
  local groups = redis.call(unpack(lists[i], 2))
  for position = 1, #groups do
    local group = groups[position]
    if not seen[group] then
      seen[group] = true
      in_lanes = in_lanes + redis.call('ZCARD', base .. 'g:' .. group .. ':pending')
    end
  end
end
return {
  redis.call('ZCARD', pending),
  redis.call('ZCARD', active),
  redis.call('ZCARD', schedule),
  redis.call('ZCARD', dead),
  tonumber(redis.call('HGET', base .. 'metrics:completed', 'count') or '0'),
  tonumber(redis.call('HGET', base .. 'metrics:failed', 'count') or '0'),
  tonumber(redis.call('HGET', base .. 'metrics:dropped', 'count') or '0'),
  in_lanes,
  redis.call('ZCARD', base .. 'parents'),
}
