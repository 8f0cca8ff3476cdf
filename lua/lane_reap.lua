--[[
lane_reap: return one group's jobs with expired leases to their lane, and count each expiry.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 lane       zset    the group's waiting jobs, all at score 0
       3 base       string  emq:{q}:
ARGV   1 group      string  branded id
       2 skip       int     expired leases to skip, 0 or more
       3 limit      int     how many to examine, 1 to 1000
BUILT  job:<id>     hash    its state, and its count of expired leases
       g:<group>:pending zset the lane, by its name
       pending      zset    unused, because every job here has a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token when the lane re-enters the ring
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {moved, looked}      jobs requeued, and expired leases examined
       EMQARG               skip or limit is malformed
FULL   runs: it serves existing work
]]
local active, lane, base = KEYS[1], KEYS[2], KEYS[3]
local group, skip, limit = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: returning

skip, limit = whole(skip), positive(limit)
if not skip or not limit or limit > 1000 then
  return redis.error_reply('EMQARG skip must be a whole number, and limit one from 1 to 1000')
end
-- include: clock

redis.call('ZCARD', lane) -- fail on a wrong type before any write
local expired = redis.call('ZRANGEBYSCORE', active, '-inf', digits(now), 'LIMIT', digits(skip), digits(limit))
if #expired > 0 then
  -- include: ignore_full
end
local moved = 0
for i = 1, #expired do
  local id = expired[i]
  local row = redis.pcall('HMGET', base .. 'job:' .. id, 'group', 'state')
  if row[1] == group and row[2] == 'active' then
    return_job(base, group, id)
    redis.pcall('HINCRBY', base .. 'job:' .. id, 'lapses', 1)
    moved = moved + 1
  end
end
return { moved, #expired }
