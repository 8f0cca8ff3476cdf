--[[
claim: lease the oldest waiting jobs until one shared deadline, each with a new fencing token.

Lanes are served round-robin. In its turn, a lane supplies as many jobs as its weight (1 by default), up to its
concurrency limit. The source 'turn' claims a single turn of the lane at the head of the ring. When lanes and pending
are both sources, each supplies half of the batch, rounded up for the one named first. If one has too few jobs, the
other supplies more. In such a mixed claim, lanes supply at most 100 jobs, because claiming from them is slower.
With `ranks`, priority lanes are served before or after all others, without that limit; see shared/claim_ranked.lua.

Each source stops before the job whose payload would take it over `bytes`, but always supplies its first job.

With `fill`, nothing is served until `batch` jobs are waiting, or some have waited that long; see shared/filling.lua.

A job's terms are its attempts, group, uncounted claims, strikes, excused expiries, and 1 if it may have run under an
expired lease, joined by spaces. Only the first one or three are sent if the rest are empty.

KEYS   1 pending    zset    waiting jobs without a lane, all at score 0
       2 ring       list    groups that can be served
       3 active     zset    job id -> lease deadline, server ms
       4 base       string  emq:{q}:
ARGV   1 lease      int     ms from now
       2 size       int     at most this many jobs, 1 to 1000
       3 source     string  'pending', 'lanes', 'turn', 'lanes+pending' or 'pending+lanes'
       4 review     int     1 if the caller runs suspects alone, so that expired leases can be excused; else 0
       5 bytes      int     at most this many bytes of payload from each source; 0 for no limit
       6 vacates    int     1 if the caller also reports the end of a cancelled job's handler (see vacate.lua); else 0
       7 marks      int     1 if the caller also marks single attempts before it starts them (see start.lua); else 0
       8 ranks      string  the namespace of the groups that stand for priorities, or ''
       9 generation string  the value of that field of `meta` when the caller declared its limits, or ''
       10 fill      int     the most ms that jobs wait for their batch to fill; 0 if they do not wait
       11 batch     int     the number of jobs in a full batch
BUILT  job:<id>     hash    state; attempts, which is the token; the rate limit permits; the review's fields; holder
       meta         hash    `paused` stops claims; `rate`; `lane_rates` if a lane has a rate; `generation`; `filling`
       g:<group>:pending zset waiting jobs of a lane
       paused       set     paused groups
       groups       set     groups whose lane has jobs
       glimit       hash    group -> concurrency limit
       gactive      hash    group -> jobs in flight
       gweight      hash    group -> jobs per turn
       grate        hash    group -> rate limit
       taken        string  recent claims, if the queue has a rate limit
       taken:<group> string the same for a lane
       resting      zset    rate-limited group -> when it may be served again
       turn         string  the remaining jobs and the group of an interrupted turn
       metrics:dropped hash the count of members without a row
       schedule     zset    delayed jobs
       flow:outbox  list    signals for parents in other queues
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       gordered     hash    ordered group -> the scheduled job that blocks its lane
REPLY  {id, payload, terms ...}  the jobs served, lanes first
       {}                   paused
       {ms}                 none served: a rate limit, or `fill`, allows the next job in ms
       n                    none served after n misses (0: no job is waiting; 1000 or more: call again)
       EMQARG               lease, size, source, bytes, fill or batch is malformed
       EMQSTATE             the server has lost the caller's limits; nothing was claimed
FULL   runs: it serves existing work
]]
local pending, ring, active, base = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local lease, size, source, review, bytes, vacates, marks, ranks, generation, fill, batch = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7], ARGV[8], ARGV[9], ARGV[10], ARGV[11]

-- include: number
-- include: branded
-- include: row
-- include: lease
-- include: wake
-- include: claim_pending

local mixed = source ~= 'pending' and source ~= 'lanes' and source ~= 'turn'
lease, size, bytes = positive(lease), positive(size), whole(bytes)
if not lease or not size or size > 1000 then
  return redis.error_reply('EMQARG a lease must be a whole number of ms above 0, and a size a whole number from 1 to 1000')
end
if not bytes then
  return redis.error_reply('EMQARG bytes must be a whole number')
end
local fills = (fill or '0') ~= '0'
if fills and not (positive(fill) and positive(batch)) then
  return redis.error_reply('EMQARG fill and batch must be whole numbers, and batch above 0')
end
if mixed and source ~= 'lanes+pending' and source ~= 'pending+lanes' then
  return redis.error_reply("EMQARG a source must be 'pending', 'lanes', 'turn', 'lanes+pending' or 'pending+lanes'")
end
local settings = redis.call('HGETALL', base .. 'meta') -- most queues have none
for i = 1, #settings, 2 do
  settings[settings[i]] = settings[i + 1]
end
if settings.paused then
  return {}
end
if (generation or '') ~= '' and generation ~= settings.generation then
  return redis.error_reply('EMQSTATE the server has lost the declared limits: declare them again')
end
redis.call('ZCARD', active) -- fail on a wrong type before any write
-- include: ignore_full

-- include: clock

local limiter, rates = nil, nil -- the rate limits of the queue and of its lanes
if settings.rate or settings.lane_rates then
  -- include: rate

  if settings.lane_rates and source ~= 'pending' then
    rates = lane_rates
    rates.resume_due()
  end
  limiter = settings.rate and limiter_for(base .. 'taken', settings.rate)
  if limiter and limiter.room <= 0 then
    local waiting = redis.call('EXISTS', pending, ring) > 0 or lane_rates.next_resume()
    return waiting and { limiter.free_at - now } or 0
  end
  size = limiter and math.min(size, limiter.room) or size
end

local after_claim = nil
if fills then
  fill, batch = positive(fill), positive(batch)
  -- include: filling
end

local served, misses, deadline = {}, 0, digits(now + lease)
if source == 'pending' or (mixed and redis.call('LLEN', ring) == 0) then
  misses = claim_pending(base, pending, active, deadline, size, served, new_budget(bytes, true))
else
  -- Included only in this branch: the server redefines a script's functions on every call, which slows small claims.
  -- include: claim_lanes

  local lane_budget = new_budget(bytes)

  local function claim_unranked()
    local before, want = #served, size - #served
    local for_lanes = mixed and math.min(want, 100) or want
    if mixed and redis.call('ZCARD', pending) > 0 then
      for_lanes = math.min(for_lanes, source == 'lanes+pending' and math.ceil(want / 2) or math.floor(want / 2))
    end
    local missed = claim_lanes(base, ring, active, deadline, for_lanes, served, lane_budget, source == 'turn')
    if mixed and #served < size then
      local of_lanes = #served - before
      missed = missed + claim_pending(base, pending, active, deadline, size - #served, served, new_budget(bytes, true))
      local lacking = math.min(size - #served, 100 - of_lanes)
      missed = missed + claim_lanes(base, ring, active, deadline, lacking, served, lane_budget, false)
    end
    return missed
  end

  if mixed and ranks and ranks ~= '' then
    -- include: claim_ranked

    misses = claim_ranked(base, pending, ring, active, deadline, size, served, lane_budget, ranks, claim_unranked)
  else
    misses = claim_unranked()
  end
end

-- If jobs remain, wake the next worker. Otherwise delete the wake tokens. EchoMQ's tokens refer only to lanes, so they
-- are always deleted. emq's token is kept if there are scheduled jobs or undelivered flow signals. Errors are ignored,
-- because the jobs are already claimed and must be returned to the caller.
local has_ungrouped, lanes = redis.pcall('ZCARD', pending), redis.pcall('LLEN', ring)
-- If a lane has just reached its rate limit, a worker must also wake up to learn when to retry that lane.
if has_ungrouped ~= 0 or lanes ~= 0 or (rates and rates.rested) then
  wake(base)
elseif redis.pcall('EXISTS', base .. 'schedule', base .. 'flow:outbox') == 0 then
  redis.pcall('DEL', base .. 'wake', base .. 'wake:emq')
else
  redis.pcall('DEL', base .. 'wake')
end
if after_claim and #served > 0 then
  pcall(after_claim, #served)
end
if limiter and #served > 0 then
  limiter.record_claims(served, 'permit')
end
for i = 1, review == '1' and #served or 0 do
  if served[i][3] ~= '1' then
    -- include: review
    pcall(review_claim, base, served[i]) -- ignore errors: the job is already claimed and must be returned
  end
end
if #served == 0 then
  local first = rates and misses < 1000 and rates.next_resume()
  return first and { math.max(1, first - now) } or misses
end
-- The reply is flat, because a nested list for each job adds a tenth to the time of a claim.
local claims = {}
for i = 1, #served do
  local job = served[i]
  claims[3 * i - 2] = job[1]
  claims[3 * i - 1] = job[2]
  claims[3 * i] = job[4] and table.concat(job, ' ', 3) or job[3]
end
return claims
