--[[
recount: one step of a scan that rebuilds the ring and the in-flight counts of lanes from the jobs themselves.

It also frees the expired places in `stopping`, because the workers of emq 0.2.0 never do.

KEYS   1 active     zset    jobs in flight
       2 ring       list    groups that can be served
       3 base       string  emq:{q}:
ARGV   1 cursor     string  '0' at first, then the previous step's cursor
       2 count      int     about how many of the server's keys to examine, 1 to 10000
       3 mode       string  'dry' only counts the problems; anything else corrects them
BUILT  job:<id>     hash    its group
       gactive      hash    group -> jobs in flight
       stopping     zset    lane places of cancelled jobs whose handlers still run
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       resting      zset    lanes that are out of the ring until their rate limit allows a job
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       schedule     zset    delayed jobs
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {cursor, problems}   '0' after the last step; the number of wrong counts and missing lanes
       EMQARG               cursor or count is malformed
       EMQSTATE             more than 10,000 jobs are in flight
]]
local active, ring, base = KEYS[1], KEYS[2], KEYS[3]
local cursor, count, mode = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: branded
-- include: lane
-- include: ordered

count = positive(count)
if not count or count > 10000 or not string.find(cursor, '^%d+$') then
  return redis.error_reply('EMQARG cursor must be digits, and count a whole number from 1 to 10000')
end
if cursor == '0' and redis.call('ZCARD', active) > 10000 then
  return redis.error_reply('EMQSTATE too many jobs are in flight to count them at once: pause the queue until most are done')
end

-- include: clock

local apply = mode ~= 'dry'

-- Return the number of active jobs in each group, including cancelled ones whose handlers still run.
local function count_active()
  local counted = {}
  for _, id in ipairs(redis.call('ZRANGE', active, 0, -1)) do
    local group = is_branded(id) and redis.call('HGET', base .. 'job:' .. id, 'group')
    if group then
      counted[group] = (counted[group] or 0) + 1
    end
  end
  for _, place in ipairs(redis.call('ZRANGEBYSCORE', base .. 'stopping', '(' .. digits(now), '+inf')) do
    local group = string.match(place, '%S*$')
    counted[group] = (counted[group] or 0) + 1
  end
  return counted
end

-- Correct the stored in-flight counts, and return how many were wrong.
local function correct_counts()
  local counted, problems = count_active(), 0
  if apply then
    redis.call('ZREMRANGEBYSCORE', base .. 'stopping', '-inf', digits(now))
  end
  local known = redis.call('HGETALL', base .. 'gactive')
  for i = 1, #known, 2 do
    local group = known[i]
    if not counted[group] then
      if apply then
        redis.call('HDEL', base .. 'gactive', group)
      end
      problems = problems + 1
    elseif known[i + 1] == digits(counted[group]) then
      counted[group] = nil
    end
  end
  for group, jobs in pairs(counted) do
    if apply then
      redis.call('HSET', base .. 'gactive', group, digits(jobs))
    end
    problems = problems + 1
  end
  return problems
end

-- A dry run cannot rely on the stored counts, because it has not corrected them.
local actual
local function in_flight(group)
  if apply then
    return in_flight_of(base, group)
  end
  actual = actual or count_active()
  return actual[group] or 0
end

local problems = cursor == '0' and correct_counts() or 0
local pattern = string.format('%sg:*:pending', base)
local step = redis.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', digits(count))
local listed = {}
for _, group in ipairs(#step[2] > 0 and redis.call('LRANGE', ring, 0, -1) or {}) do
  listed[group] = true
end
for i = 1, #step[2] do
  local group = string.sub(step[2][i], #base + 3, -9)
  if is_branded(group) then
    if apply then
      redis.call('SADD', base .. 'groups', group)
    end
    if not listed[group]
      and not redis.call('ZSCORE', base .. 'resting', group)
      and not blocks_lane(base, group, redis.call('HGET', base .. 'gordered', group))
      and is_open(base, group, in_flight(group))
    then
      if apply then
        ring_add(base, group)
      end
      listed[group] = true
      problems = problems + 1
    end
  end
end
return { step[1], problems }
