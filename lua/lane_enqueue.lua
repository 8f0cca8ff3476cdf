--[[
lane_enqueue: add jobs to their lanes, in order.

A job whose id already exists is skipped, and an error on one job does not affect the others.

KEYS   1 ring     list    groups that can be served
       2 base     string  emq:{q}:
ARGV   1.. group, id, payload  triples: a branded id, a JOB id, and bytes
BUILT  job:<id>   hash    the job
       g:<group>:pending zset the lane
       gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       groups     set     groups whose lane has jobs
       paused     set     paused groups
       wake:emq   list    one token when a lane enters the ring
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {verdict ...}      one for each triple, in input order; a server error on an item is its verdict
       1                  enqueued
       0                  the job already exists, in any state; nothing was written
       EMQKIND            the id is not JOB-namespaced
FULL   refused: it admits new work
]]
local ring, base = KEYS[1], KEYS[2]

-- include: join_lane
-- include: known
-- include: error_of
-- include: each

local rows = {}
for i = 2, #ARGV, 3 do
  local id = ARGV[i]
  rows[#rows + 1] = base .. 'job:' .. id
end
-- If none of these ids exists yet, the only possible duplicate is an id that is repeated in this call.
local all_unknown, seen = none_known(rows), {}

local function enqueue(i)
  local group, id, payload, row = ARGV[3 * i - 2], ARGV[3 * i - 1], ARGV[3 * i], rows[i]
  if string.sub(id, 1, 3) ~= 'JOB' then
    return redis.error_reply('EMQKIND a job id must begin with JOB')
  end
  if (seen[row] or not all_unknown) and is_known(row) then
    return 0
  end
  seen[row] = true

  -- Write the row last. If a missing permission stops the script, a resent job is then not mistaken for a duplicate.
  join_lane(base, group, id)
  redis.call('HSET', row, 'state', 'pending', 'attempts', '0', 'payload', payload, 'group', group)
  return 1
end

local verdicts = each(#rows, enqueue)
return verdicts
