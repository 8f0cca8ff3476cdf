--[[
receipts: report what has become of the jobs of some outbox rows, and write a receipt for each job that exists.

An absent job may have been lost, or removed, or completed and forgotten. A receipt is written after its job and in the
same slot, so a server that has lost the job has lost the receipt too. An absent job with a receipt has therefore ended.

A debounced id only looks completed. Its receipt names the job that took its payload, and it shares that job's fate.
`followers` only brings the next check of such an id forward, so errors on that key are ignored.
The fates are u (unfinished), p (a parent that awaits its children), e (ended) and a (absent, without a receipt).

KEYS   1 receipts   hash    <id>:<row> -> the hour of its last check, and any job that it follows
       2 followers  zset    <job><debounced id that follows it>, all at score 0
       3 base       string  emq:{q}:
ARGV   1 hour       int     hours since 1970
       2.. name             <id>:<row>, at most 1000
BUILT  job:<id>     hash    the job, or its marker
REPLY  {fates, id ...}      a letter for each row, and up to 1000 debounced ids whose job has ended
FULL   runs: it serves existing work
]]
local receipts, followers, base = KEYS[1], KEYS[2], KEYS[3]
local hour = ARGV[1]

-- include: branded

local FATES = { completed = 'e', cancelled = 'e', dead = 'e', awaiting_children = 'p' }
local MAX_FOLLOWERS, FOLLOWERS_TTL_MS = 1000, 86400000

local function read_job(id)
  local job = is_branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'state', 'folded_into') or {}
  return job[1], job[2]
end

-- include: ignore_full
local stored = redis.call('HMGET', receipts, unpack(ARGV, 2))
local has_followers = redis.call('EXISTS', followers) == 1
local fates, writes, ended = {}, {}, {}

local function pop_followers(id)
  local room = MAX_FOLLOWERS - #ended
  for _, member in ipairs(redis.call('ZRANGEBYLEX', followers, '(' .. id, '(' .. id .. '~', 'LIMIT', 0, room)) do
    redis.call('ZREM', followers, member)
    ended[#ended + 1] = string.sub(member, 15)
  end
end

for i = 1, #ARGV - 1 do
  local name, receipt = ARGV[i + 1], stored[i]
  local id, followed = string.sub(name, 1, 14), receipt and string.match(receipt, ' (.+)')
  local state, folded_into = read_job(followed or id)
  local is_known = state or receipt
  if folded_into then
    followed, state, has_followers = folded_into, read_job(folded_into), true
    redis.pcall('ZADD', followers, 0, followed .. id)
    redis.pcall('PEXPIRE', followers, FOLLOWERS_TTL_MS)
  end
  fates[i] = state and (FATES[state] or 'u') or is_known and 'e' or 'a'
  local value = followed and hour .. ' ' .. followed or hour
  if is_known and value ~= receipt then
    writes[#writes + 1], writes[#writes + 2] = name, value
  end
  if has_followers and fates[i] == 'e' then
    pcall(pop_followers, followed or id)
  end
end
if #writes > 0 then
  redis.call('HSET', receipts, unpack(writes))
end
return { table.concat(fates), unpack(ended) }
