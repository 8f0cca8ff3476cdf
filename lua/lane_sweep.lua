--[[
lane_sweep: one step of a scan for ordered lanes that still wait for a job which another client has removed or moved.

KEYS   1 gordered   hash    ordered group -> the scheduled job that blocks its lane
       2 base       string  emq:{q}:
ARGV   1 cursor     string  '' at first, then the previous step's cursor
BUILT  schedule     zset    delayed jobs
       job:<id>     hash    the group of a blocking job
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {cursor, lanes}      '' after the last step; the number of lanes unblocked
FULL   runs: it serves existing work
]]
local gordered, base = KEYS[1], KEYS[2]
local cursor = ARGV[1]

-- include: ordered
-- include: unblock

local PAGE = 500

local start, unblocked = cursor == '' and '0' or cursor, 0
local step = redis.call('HSCAN', gordered, start, 'COUNT', PAGE)
for i = 1, #step[2], 2 do
  local group, id = step[2][i], step[2][i + 1]
  if id ~= '' and not blocks_lane(base, group, id) then
    if search_budget <= 0 then
      return { start, unblocked } -- the next step reads this page again
    end
    -- include: ignore_full
    unblock_lane(base, group, id)
    unblocked = unblocked + 1
  end
end
return { step[1] == '0' and '' or step[1], unblocked }
