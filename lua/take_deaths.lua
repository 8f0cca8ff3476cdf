--[[
take_deaths: give the oldest records of deaths the ids of their hooks, and return every record that has such an id.

A record keeps its id until the caller has enqueued the hook and deleted the record. If that caller dies in between,
the next one enqueues the same id, which is a duplicate.

KEYS   1 deaths     list    the payloads of dead jobs that name a hook, oldest first
       2 hooks      hash    the id of a hook -> the payload of the dead job
       3 base       string  emq:{q}:
ARGV   1 bytes      int     take no further record once those returned have this size
       2.. id               new job ids; at most this many records have an id at one time
REPLY  {id, payload ...}    the records that have an id
       EMQARG               bytes is malformed
FULL   runs: it serves existing work
]]
local deaths, hooks, base = KEYS[1], KEYS[2], KEYS[3]
local bytes = ARGV[1]

-- include: number

bytes = whole(bytes)
if not bytes then
  return redis.error_reply('EMQARG bytes must be a whole number')
end
-- include: ignore_full
local records = redis.call('HGETALL', hooks)
for i = 2, #records, 2 do
  bytes = bytes - #records[i]
end
-- Take at least one record whatever the size, so that a large record whose hook is refused does not block the others.
for i = 2 + #records / 2, #ARGV do
  local payload = redis.call('LINDEX', deaths, 0)
  if not payload then
    break
  end
  redis.call('HSET', hooks, ARGV[i], payload) -- first, so that an interrupted call loses nothing
  redis.call('LPOP', deaths)
  records[#records + 1], records[#records + 2] = ARGV[i], payload
  bytes = bytes - #payload
  if bytes <= 0 then
    break
  end
end
return records
