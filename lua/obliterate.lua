--[[
obliterate: run one step of deleting all of a paused queue's keys.

The job sets are deleted first, so that no job can change state. Every key that the scan finds is deleted next, and the
pause flag last. `flow:outbox` and `flow:cancels` are kept, so that the client can deliver their entries. For each
deleted child whose parent is in another queue, a signal is added to `flow:outbox`.

KEYS   1 meta       hash    `paused`
       2 active     zset    jobs in flight
       3 base       string  emq:{q}:
ARGV   1 cursor     string  '0' at first, then the previous step's cursor
       2 count      int     about how many of the server's keys to examine, 1 to 10000
       3 force      string  'force': also delete jobs in flight
BUILT  pending      zset    waiting jobs without a lane
       schedule     zset    delayed jobs
       dead         zset    dead letters
       ring         list    groups that can be served
       flow:outbox  list    signals for parents in other queues
       flow:cancels list    descendants that remain to be cancelled
       job:<id> hash    a child whose parent is in another queue
REPLY  {cursor, removed, outboxes}  '0' after the last step; how many keys it deleted; how many outboxes have entries
       EMQSTATE             the queue is not paused, or jobs are in flight
       EMQARG               cursor or count is malformed
FULL   runs: it serves existing work
]]
local meta, active, base = KEYS[1], KEYS[2], KEYS[3]
local cursor, count, force = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: signal

count = positive(count)
if not count or count > 10000 or not string.find(cursor, '^%d+$') then
  return redis.error_reply('EMQARG cursor must be digits, and count a whole number from 1 to 10000')
end
if not redis.call('HGET', meta, 'paused') then
  return redis.error_reply('EMQSTATE the queue is not paused: pause it first')
end
if force ~= 'force' and redis.call('EXISTS', active) == 1 then
  return redis.error_reply('EMQSTATE jobs are in flight: wait for them, or force it')
end

local outbox, cancels = base .. 'flow:outbox', base .. 'flow:cancels'

local function signal_parent(row, id)
  local link = redis.pcall('HMGET', row, 'parent', 'parent_queue', 'parent_policy', 'untold')
  if link[1] and (link[2] or '') ~= '' and link[2] ~= string.sub(base, 6, -3) then
    local policy, text = signal_for(id, 'lost', link[4] and 'rd' or link[3], 'its queue was obliterated')
    redis.call('RPUSH', outbox, packed_signal(link[2], link[1], id, policy, text))
  end
end

local pattern = string.format('%s*', base)
local removed = redis.call('UNLINK', active, base .. 'pending', base .. 'schedule', base .. 'dead', base .. 'ring')
local step = redis.call('SCAN', cursor, 'MATCH', pattern, 'COUNT', digits(count))
for _, key in ipairs(step[2]) do
  local id = string.match(key, '^job:(%w+)$', #base + 1)
  if id then
    signal_parent(key, id)
  end
  if key ~= meta and ((key ~= outbox and key ~= cancels) or redis.call('TYPE', key).ok ~= 'list') then
    removed = removed + redis.call('UNLINK', key)
  end
end
if step[1] == '0' then
  removed = removed + redis.call('DEL', meta)
end
return { step[1], removed, redis.call('EXISTS', outbox, cancels) }
