--[[
flow_sweep: check a page of waiting parents for changes that another client made without emq's bookkeeping.

A job that is no longer waiting for children is removed from `parents`. For each parent that still waits, a few children
are sampled. If a sampled child in this queue ended without signalling its parent, the signal is sent now.

KEYS   1 parents    zset    parents that wait for their children, all at score 0
       2 base       string  emq:{q}:
ARGV   1 after      string  continue after this id; '' at the beginning
       2 mode       string  'dry' only counts the problems; anything else corrects them
       3 database   int     the number of the caller's database, with which events are marked
BUILT  job:<id>     hash    a parent, or a child
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       flow:outbox  list    signals for parents in other queues
       events       channel one event for each ancestor that dies
       pending      zset    waiting jobs without a lane
       g:<group>:pending zset waiting jobs of a lane
       dead         zset    dead letters
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
       metrics:failed hash the count of dead-lettered jobs
       deaths       list    records of dead jobs that name a hook
REPLY  {after, problems}    where to continue, '' after the last page; how many problems were found
       {cursor, problems, parent ...} the same, and the parents that died: {id, reason, start of payload}
FULL   runs: it serves existing work
]]
local parents, base = KEYS[1], KEYS[2]
local after, mode, database = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: flow
-- include: failed_parents
-- include: discard
-- include: clock

local PAGE, SAMPLE = 50, 4
local apply, problems = mode ~= 'dry', 0

-- Return the outcome and the text of a child that ended without a signal, or nil.
local function unsignalled_outcome(parent, id)
  local job = redis.call('HMGET', base .. 'job:' .. id, 'state', 'parent', 'result', 'stalled', 'attempts', 'spent', 'told')
  if job[1] == 'completed' then
    return 'done', job[3] or id
  elseif job[2] ~= parent then
    return 'lost', 'it no longer exists'
  elseif job[1] == 'dead' and job[4] and job[5] ~= job[6] and job[5] ~= job[7] then
    return 'died', 'it stalled too often', job[5]
  end
end

local function mark_signalled(id, token)
  redis.call('HSET', base .. 'job:' .. id, 'told', token)
end

local function check_children(id)
  local children = base .. 'job:' .. id .. ':children'
  local sample = redis.call('HRANDFIELD', children, SAMPLE, 'WITHVALUES')
  for i = 1, #sample, 2 do
    local child, on_death = sample[i], string.match(sample[i + 1], '^(%l+) $')
    local outcome, detail, token
    if on_death and is_branded(child) then
      outcome, detail, token = unsignalled_outcome(id, child)
    end
    if outcome and children_left_if_awaited(base, id, child) then
      problems = problems + 1
      if apply then
        -- include: ignore_full
        local policy, text = signal_for(child, outcome, on_death, detail)
        signal_ancestors(base, id, 'inherited', apply_signal(base, id, child, policy, text, now), now)
        if token then -- signal each death only once, so that the parent can be requeued before the child
          mark_signalled(child, token)
        end
      end
    elseif apply and redis.call('HEXISTS', base .. 'job:' .. id .. ':processed', child) == 1 then
      redis.call('HDEL', children, child)
    end
  end
end

-- Delete the leftover keys of a parent that another client made claimable or deleted. A dead parent keeps its keys.
local function unlist(id, state)
  if not state then
    discard(base, id)
  elseif state ~= 'dead' then
    redis.call('DEL', base .. 'job:' .. id .. ':children')
  end
end

local page = redis.call('ZRANGEBYLEX', parents, after == '' and '-' or '(' .. after, '+', 'LIMIT', 0, PAGE)
local signals_pending = redis.call('EXISTS', base .. 'flow:outbox') == 1
for _, id in ipairs(page) do
  local state = is_branded(id) and redis.call('HGET', base .. 'job:' .. id, 'state')
  if state ~= 'awaiting_children' then
    -- Do not count a parent that this call has itself just failed and removed from `parents`.
    problems = problems + (redis.call('ZSCORE', parents, id) and 1 or 0)
    if apply and redis.call('ZREM', parents, id) == 1 and is_branded(id) then
      unlist(id, state)
    end
  elseif not signals_pending then
    check_children(id)
  end
end
return { #page == PAGE and page[PAGE] or '', problems, unpack(take_failed_parents(base)) }
