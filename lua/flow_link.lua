--[[
flow_link: list children in other queues under their parent before they are enqueued, so that a cancellation finds them.

KEYS   1 parents    zset    parents that wait for their children
       2 base       string  emq:{q}:
ARGV   1 id         string  the parent
       2.. child, policy, queue    a child, its on_death as in flow_enqueue, and its queue
BUILT  job:<id>     hash    the parent
       job:<id>:children hash child that has not completed -> its on_death and queue
REPLY  1                    listed
       0                    the parent no longer exists, so the children must not be enqueued
FULL   refused: it admits new work
]]
local parents, base = KEYS[1], KEYS[2]
local id = ARGV[1]

local parent = redis.call('HMGET', base .. 'job:' .. id, 'attempts', 'abandoned')
if not parent[1] or parent[2] == 'its flow was cancelled' then
  return 0
end
for i = 2, #ARGV, 3 do
  redis.call('HSET', base .. 'job:' .. id .. ':children', ARGV[i], ARGV[i + 1] .. ' ' .. ARGV[i + 2])
end
return 1
