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
FULL   runs: it only reads
]]
local pending, active, schedule, dead, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5]
local limit = ARGV[1]

-- include: number

limit = positive(limit)
if not limit or limit > 1000 then
  return redis.error_reply('EMQARG a limit must be a whole number from 1 to 1000')
end
-- Other clients do not write `groups`, so also count the groups that any of the other keys lists. `glimit` adds only the
-- lanes that such a client has lost from the ring, and it may list any number of empty ones, so it is skipped if large.
local lists = {
  { 'LLEN', 'LRANGE', base .. 'ring', 0, -1 },
  { 'SCARD', 'SMEMBERS', base .. 'groups' },
  { 'SCARD', 'SMEMBERS', base .. 'paused' },
  { 'HLEN', 'HKEYS', base .. 'gactive' },
}
local in_lanes, seen = 0, {}
for i = 1, #lists do
  if redis.call(lists[i][1], lists[i][3]) > limit then
    in_lanes = -1
  end
end
if redis.call('HLEN', base .. 'glimit') <= limit then
  lists[#lists + 1] = { 'HLEN', 'HKEYS', base .. 'glimit' }
end
for i = 1, in_lanes < 0 and 0 or #lists do
  local lanes = {}
  for _, group in ipairs(redis.call(unpack(lists[i], 2))) do
    lanes[#lanes + 1], seen[group] = not seen[group] and base .. 'g:' .. group .. ':pending' or nil, true
  end
  for position = 1, #lanes > 0 and redis.call('EXISTS', unpack(lanes)) > 0 and #lanes or 0 do
    in_lanes = in_lanes + redis.call('ZCARD', lanes[position])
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
