--[[
extend_locks: extend the leases of several active jobs to one deadline.

A job is extended if its row exists, its token is current and it is in active, checked in that order. All checks come
before the first write. A row that has the wrong type, or that the caller may not read, refuses the whole call.
EMQ.EXTENDS in native/emq.c must behave identically.

KEYS   1 active   zset    job id -> lease deadline, server ms
       2 base     string  emq:{q}:
ARGV   1 lease    string  ms from now; 'ms@clock': from that reading of the server's clock, which many calls may share
       2.. id, token      pairs: the job, and the fencing token of its claim
BUILT  job:<id>   hash    attempts
REPLY  {id ...}           the ids not extended, in input order, repeated where they were repeated
       EMQARG             lease or the shape is malformed
FULL   runs: it serves existing work
]]
local active, base = KEYS[1], KEYS[2]
local lease = ARGV[1]
local SLICE = 1000 -- pairs per variadic command; unpack is limited to about 8,000 values

-- include: number
-- include: error_of

local ms, reading = string.match(lease or '', '^(%d+)@(%d+)$')
ms = positive(ms or lease)
if not ms or (reading and not positive(reading)) or #KEYS ~= 2 or #ARGV % 2 == 0 or active ~= base .. 'active' then
  return redis.error_reply('EMQARG takes active and its base, a lease in ms above 0, and whole (id, token) pairs')
end

-- include: clock

local deadline = digits((positive(reading) or now) + ms)
local try_call = redis.pcall
local failed, live, size = {}, {}, 0
for from = 2, #ARGV, 2 * SLICE do
  local last = math.min(from + 2 * SLICE - 1, #ARGV)
  local ids, index = { active }, 1
  for i = from, last, 2 do
    index = index + 1
    ids[index] = ARGV[i]
  end
  local scores = try_call('ZMSCORE', unpack(ids))
  if scores.err then
    return error_of(scores)
  end
  index = 0
  for i = from, last, 2 do
    index = index + 1
    local id = ARGV[i]
    local attempts = try_call('HGET', base .. 'job:' .. id, 'attempts')
    if attempts == ARGV[i + 1] and scores[index] then
      live[size + 1], live[size + 2] = deadline, id
      size = size + 2
    else
      local refused = error_of(attempts)
      if refused then
        return refused
      end
      failed[#failed + 1] = id
    end
  end
end
-- A server that is out of memory rejects a script only if its first write may allocate memory, and PERSIST does not.
local refused = size > 0 and error_of(try_call('PERSIST', active))
for from = 1, size, 2 * SLICE do
  refused = refused or error_of(try_call('ZADD', active, unpack(live, from, math.min(from + 2 * SLICE - 1, size))))
end
if refused then
  return refused
end
return failed
