--[[
repeat_register: add or update a repeat. Registering the same schedule again keeps its next time.

After a loss of data, a task may declare its repeat before a worker restores its copy. Only the copy knows of an
occurrence that is overdue, so the first copy sets the next time of such a repeat, unless that has fired since.

KEYS   1 cron     zset    name -> next time of repeats with a cron expression
       2 base     string  emq:{q}:
ARGV   1 name     string  the repeat's name
       2 field    string  the field that stores the schedule: 'every_ms' or 'cron'
       3 schedule string
       4 first    int     its first due time, server ms
       5 payload  bytes
       6 group    string  the lane of its jobs, or ''
       7 overlap  int     0 to skip an occurrence while the previous job is unfinished, or 1
       8 mode     string  'restore' leaves an existing repeat's settings as they are; anything else updates it
BUILT  repeat     zset    name -> next time of repeats with an interval; a name is here or in cron
       repeat:<name> hash the repeat
       declared:<name> string exists if the repeat belongs to a periodic task
       wake:emq   list    one token when it is due before the others
REPLY  1                  it is new, its schedule changed, or its next time was restored
       0                  it existed; its payload, lane and overlap setting were updated, unless mode is 'restore'
FULL   refused: it admits new work
]]
local cron, base = KEYS[1], KEYS[2]
local name, field, schedule, first, payload, group, overlap, mode = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5], ARGV[6], ARGV[7], ARGV[8]

-- include: wake
-- include: first_due

local record, times, others = base .. 'repeat:' .. name, base .. 'repeat', cron
if field == 'cron' then
  times, others = others, times
end
if mode == 'restore' and redis.call('EXISTS', record) == 1 then
  local stored, time = redis.call('HMGET', record, field, 'initial'), tonumber(redis.call('ZSCORE', times, name) or '')
  if stored[1] ~= schedule or not time or time ~= tonumber(stored[2] or '') then
    return 0
  end
  redis.call('HDEL', record, 'initial')
  redis.call('ZADD', times, first, name)
  wake_if_first(base, times, name)
  return 1
end
local is_new = redis.call('HGET', record, field) ~= schedule
  or not redis.call('ZSCORE', times, name)
  or redis.call('ZSCORE', others, name)
if is_new then
  redis.call('ZADD', times, first, name)
  redis.call('ZREM', others, name)
  redis.call('HDEL', record, 'every_ms', 'cron', 'initial')
  -- Other repeats keep exactly EchoMQ's fields.
  if mode ~= 'restore' and redis.call('EXISTS', base .. 'declared:' .. name) == 1 then
    redis.call('HSET', record, 'initial', first)
  end
end
redis.call('HSET', record, field, schedule, 'template', payload)
if group == '' then
  redis.call('HDEL', record, 'group')
else
  redis.call('HSET', record, 'group', group)
end
if overlap == '0' then
  redis.call('HSET', record, 'overlap', '0')
else
  redis.call('HDEL', record, 'overlap', 'last')
end
if not is_new then
  return 0
end
wake_if_first(base, times, name)
return 1
