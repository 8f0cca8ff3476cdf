--[[
delay: return a claimed job to the schedule. Its token becomes invalid, and the attempt does not count.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 schedule   zset    job id -> due time, server ms
       3 row        hash    the job
       4 base       string  emq:{q}:
ARGV   1 id         string
       2 token      int     the fencing token of the claim
       3 delay      int     ms from now, 0 or more
BUILT  pending      zset    waiting jobs without a lane
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                    the job is scheduled
       0                    no row
       EMQSTALE             a later claim holds it, or it is neither in flight nor waiting
       EMQARG               delay is malformed
]]
local active, schedule, row, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local id, token, delay = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: wake
-- include: first_due
-- include: place
-- include: block

delay = whole(delay)
if not delay then
  return redis.error_reply('EMQARG delay must be a whole number of ms')
end
local job = redis.call('HMGET', row, 'attempts', 'group', 'uncounted', 'spent')
local attempts, group, uncounted = job[1], job[2], job[3]
if not attempts then
  return 0
end
if attempts ~= token or token == '0' or token == job[4] then
  return redis.error_reply('EMQSTALE a later claim holds the job, or this one was settled')
end
local place = place_of(base, id, group)
if not place then
  return redis.error_reply('EMQSTALE the job is neither in flight nor waiting')
end
redis.call('ZCARD', schedule) -- fail on a wrong type before any write

-- include: clock

-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
redis.call('PERSIST', row)
block_lane(base, group, id)
local new_uncounted = digits((whole(uncounted) or 0) + 1)
redis.call('HSET', row, 'state', 'scheduled', 'uncounted', new_uncounted, 'spent', token)
redis.call('ZADD', schedule, digits(now + delay), id)
take_out(base, id, group, place)
ring_update(base, group, place)
if delay == 0 then
  wake(base)
else
  wake_if_first(base, schedule, id)
end
return 1
