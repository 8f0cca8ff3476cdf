--[[
recount: correct the in-flight counts of lanes from the jobs themselves, or return lost lanes to the ring.

Without groups, the script corrects the counts. It then also frees the expired places in `stopping`, which the new counts
leave out. With groups, it checks that each is in the ring if it should be. Each may cost a search, so the script stops
early if that becomes costly, and the caller sends the remaining groups again.

KEYS   1 active     zset    jobs in flight
       2 ring       list    groups that can be served
       3 base       string  emq:{q}:
ARGV   1 mode       string  'dry' only counts the problems; anything else corrects them
       2.. group            a lane that may be missing from the ring
BUILT  job:<id>     hash    its group
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       stopping     zset    lane places of cancelled jobs whose handlers still run
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       resting      zset    lanes that are out of the ring until their rate limit allows a job
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       schedule     zset    delayed jobs
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {problems, checked}  the number of wrong counts or missing lanes, and how many of the groups were checked
       EMQSTATE             more than 10,000 jobs are in flight
FULL   runs: it serves existing work
]]
local active, ring, base = KEYS[1], KEYS[2], KEYS[3]
local mode = ARGV[1]

-- include: number
-- include: branded
-- include: reopen
-- include: ordered

if #ARGV == 1 and redis.call('ZCARD', active) > 10000 then
  return redis.error_reply('EMQSTATE too many jobs are in flight to count them at once: pause the queue until most are done')
end

-- include: clock

local apply = mode ~= 'dry'
if apply then
  -- include: ignore_full
end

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

if #ARGV == 1 then
  return { correct_counts(), 0 }
end

local counted -- a dry run cannot rely on the stored counts, because it has not corrected them

local function is_lost(group)
  if redis.call('ZSCORE', base .. 'resting', group)
    or blocks_lane(base, group, redis.call('HGET', base .. 'gordered', group))
  then
    return false
  elseif apply then
    return reopen_lane(base, group)
  end
  counted = counted or limit_of(base, group) < math.huge and count_active() or nil
  return redis.call('ZCARD', base .. 'g:' .. group .. ':pending') > 0
    and is_open(base, group, counted and counted[group] or 0)
    and not ring_has(base, group)
end

local problems, checked = 0, 0
while checked < #ARGV - 1 and search_budget > 0 do
  checked = checked + 1
  problems = problems + (is_lost(ARGV[checked + 1]) and 1 or 0)
end
return { problems, checked }
