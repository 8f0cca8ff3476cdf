--[[
release: return claimed jobs to the set they were claimed from, without counting the attempt.

Waiting jobs are ordered by id, so each job returns to its original position. Its token becomes invalid, and the next
claim gets a larger one. A job that has been reaped is already waiting, so it is not moved, but its attempt is still
excluded from the count. An error on one job does not affect the others.

KEYS   1 active     zset    job id -> lease deadline, server ms
       2 pending    zset    waiting jobs without a lane, all at score 0
       3 base       string  emq:{q}:
ARGV   1 started    int     1 if work on the jobs began; 0 if not, which also refunds their rate limit permits
       2.. id, token        pairs: the job, and the fencing token of its claim
BUILT  job:<id>     hash    state, uncounted, spent, and the permits that the claim took
       g:<group>:pending zset where a job with a group waits
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       taken        string  permits in use, if the queue has a rate limit
       taken:<group> string the same for a lane
       resting      zset    lanes that are waiting for a permit
       wake:emq     list    one token if a job became ready
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {settlement ...}     one for each pair, in input order; a server error on a pair is its settlement
       1                    released
       0                    no such job
       EMQSTALE             a later claim holds the job, or this claim was already settled
       EMQARG               started is malformed; nothing was written
FULL   runs: it serves existing work
]]
local active, pending, base = KEYS[1], KEYS[2], KEYS[3]
local started = ARGV[1]

-- include: number
-- include: branded
-- include: error_of
-- include: each
-- include: place
-- include: returning

if started ~= '0' and started ~= '1' then
  return redis.error_reply('EMQARG started must be 0 or 1')
end

-- Check whether a job can be released. If not, return the reply for it. Otherwise return false, its place and its
-- fields.
local function check(id, token)
  local row = base .. 'job:' .. id
  local job = redis.call('HMGET', row, 'attempts', 'spent', 'group', 'uncounted', 'permit', 'lane_permit')
  if not job[1] then
    return 0
  end
  local group = job[3] and is_branded(job[3]) and job[3]
  local place = job[1] == token and token ~= '0' and token ~= job[2] and place_of(base, id, group)
  if not place then
    return redis.error_reply('EMQSTALE a later claim holds the job, or this one was settled')
  end
  return false, place, { group = group, uncounted = whole(job[4]) or 0, permit = job[5], lane_permit = job[6] }
end

-- include: refund

local function release(i)
  local id, token = ARGV[i * 2], ARGV[i * 2 + 1]
  local refused, place, job = check(id, token)
  if refused then
    return refused
  end
  local group, uncounted = job.group, digits(job.uncounted + 1)
  -- ZCARD also fails on a wrong type before any write.
  local depth = redis.call('ZCARD', group and base .. 'g:' .. group .. ':pending' or pending)
  if place == 'active' then
    return_job(base, group, id, depth, 'uncounted', uncounted, 'spent', token)
  else
    redis.call('HSET', base .. 'job:' .. id, 'state', 'pending', 'uncounted', uncounted, 'spent', token)
  end
  if started == '0' then
    pcall(refund_permits, job, token)
  end
  return 1
end

-- include: ignore_full

local settlements = each((#ARGV - 1) / 2, release)
return settlements
