--[[
delay: return a claimed job to the schedule. Its token becomes invalid, and the attempt does not count.

With a `patience`, the job waits for a worker that can run it. Each delay is then at least a quarter of the delays so
far, up to five minutes, so that many such jobs do not keep the workers busy.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 schedule   zset    job id -> due time, server ms
       3 row        hash    the job
       4 base       string  emq:{q}:
ARGV   1 id         string
       2 token      int     the fencing token of the claim
       3 delay      int     ms from now, 0 or more
       4 started    int     1 if work on the job began; 0 if not, which also refunds its rate limit permits
       5 patience   int     ms that such delays may add up to; '' for an ordinary delay
       6 reason     string  with a patience, stored as last_error
BUILT  pending      zset    waiting jobs without a lane
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       taken        string  permits in use, if the queue has a rate limit
       taken:<group> string the same for a lane
       resting      zset    lanes that are waiting for a permit
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  1                    the job is scheduled
       2                    the job has used up its patience; nothing was written
       0                    no row
       EMQSTALE             a later claim holds it, or it is neither in flight nor waiting
       EMQARG               delay or patience is malformed
FULL   runs: it serves existing work
]]
local active, schedule, row, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local id, token, delay, started, patience, reason = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6]

-- include: number
-- include: wake
-- include: first_due
-- include: place
-- include: block

delay = whole(delay)
if not delay or (patience ~= '' and not whole(patience)) then
  return redis.error_reply('EMQARG delay and patience must be whole numbers of ms')
end
local job = redis.call('HMGET', row, 'attempts', 'group', 'uncounted', 'spent', 'waited', 'permit', 'lane_permit')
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
local waited = whole(job[5]) or 0
patience = whole(patience)
if patience and waited >= patience then
  return 2
end

-- include: clock

-- include: ignore_full
if patience then
  delay = math.min(math.max(delay, math.floor(waited / 4)), 300000, patience - waited)
  redis.call('HSET', row, 'waited', digits(waited + delay), 'last_error', reason)
elseif job[5] then
  redis.pcall('HDEL', row, 'waited')
end
block_lane(base, group, id)
local new_uncounted = digits((whole(uncounted) or 0) + 1)
redis.call('HSET', row, 'state', 'scheduled', 'uncounted', new_uncounted, 'spent', token)
redis.call('ZADD', schedule, digits(now + delay), id)
take_out(base, id, group, place)
ring_update(base, group, place)
if started == '0' then
  -- include: refund
  pcall(refund_permits, { group = group, permit = job[6], lane_permit = job[7] }, token)
end
if delay == 0 then
  wake(base)
elseif not patience then
  -- Idle workers take tokens in turn. If a patient delay sent one, and the job's promotion another, the same one of two
  -- workers would get the job back every time. So the next tick finds the due time instead.
  wake_if_first(base, schedule, id)
end
return 1
