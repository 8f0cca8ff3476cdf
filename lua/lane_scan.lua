--[[
lane_scan: one step of a scan of the server's keys for the lanes that have jobs, optionally listing them in `groups`.

KEYS   1 groups     set     groups whose lane has jobs
       2 base       string  emq:{q}:
ARGV   1 cursor     string  '0' at first, then the previous step's cursor
       2 count      int     about how many of the server's keys to examine, 1 to 1000
       3 mode       string  'dry' writes nothing; anything else adds the lanes to `groups`
REPLY  {cursor, group ...}  '0' after the last step; the lanes that it found
       EMQARG               cursor or count is malformed
FULL   runs: it serves existing work
]]
local groups, base = KEYS[1], KEYS[2]
local cursor, count, mode = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: branded

count = positive(count)
if not count or count > 1000 or not string.find(cursor, '^%d+$') then
  return redis.error_reply('EMQARG cursor must be digits, and count a whole number from 1 to 1000')
end

local step = redis.call('SCAN', cursor, 'MATCH', string.format('%sg:*:pending', base), 'COUNT', digits(count))
local found = {}
for _, key in ipairs(step[2]) do
  local group = string.sub(key, #base + 3, -9)
  found[#found + 1] = is_branded(group) and group or nil
end
if mode ~= 'dry' and #found > 0 then
  -- include: ignore_full
  redis.call('SADD', groups, unpack(found))
end
return { step[1], unpack(found) }
