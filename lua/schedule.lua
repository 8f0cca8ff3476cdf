--[[
schedule: add a job that becomes ready at a given time, in its lane if it has a group. A known id changes nothing.

KEYS   1 row       hash    the job
       2 schedule  zset    job id -> due time, server ms
       3 base      string  emq:{q}:
ARGV   1 id        string  JOB id
       2 payload   bytes
       3 group     string  branded id, or ''
       4 mode      string  'at' or 'in'
       5 ms        int     'at': unix ms (past times are due at once); 'in': ms from now
BUILT  wake:emq  list    one token when the job is due before all others
REPLY  1                   the job is scheduled
       0                   the job already exists, in any state; nothing was written
       EMQKIND             the id is not JOB-namespaced
       EMQARG              mode or ms is malformed
FULL   refused: it admits new work
]]
local row, schedule, base = KEYS[1], KEYS[2], KEYS[3]
local id, payload, group, mode, ms = ARGV[1], ARGV[2], ARGV[3], ARGV[4], ARGV[5]

-- include: number
-- include: wake
-- include: first_due
-- include: known

if string.sub(id, 1, 3) ~= 'JOB' then
  return redis.error_reply('EMQKIND a job id must begin with JOB')
end
ms = whole(ms)
if not ms or (mode ~= 'at' and mode ~= 'in') then
  return redis.error_reply("EMQARG mode must be 'at' or 'in', and ms a whole number")
end
if is_known(row) then
  return 0
end
redis.call('ZCARD', schedule) -- fail on a wrong type before any write

-- include: clock

-- Write the row last. If a missing permission stops the script, a resent job is then not mistaken for a duplicate.
redis.call('ZADD', schedule, digits(mode == 'in' and now + ms or ms), id)
local fields = { 'state', 'scheduled', 'attempts', '0', 'payload', payload }
if group ~= '' then
  fields[7], fields[8] = 'group', group
end
redis.call('HSET', row, unpack(fields))
wake_if_first(base, schedule, id)
return 1
