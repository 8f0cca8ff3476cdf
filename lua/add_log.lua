--[[
add_log: append a line to a job's log, and trim the log to its most recent lines.

KEYS   1 row      hash    the job
       2 logs     list    its lines, oldest first
       3 base     string  emq:{q}:
ARGV   1 line     bytes
       2 keep     int     how many lines to keep, 1 to 10000
REPLY  {lines}            the length of the log
       0                  no row
       EMQARG             keep is malformed
FULL   refused: it stores data that the job can do without
]]
local row, logs, base = KEYS[1], KEYS[2], KEYS[3]
local line, keep = ARGV[1], ARGV[2]

-- include: number

keep = positive(keep)
if not keep or keep > 10000 then
  return redis.error_reply('EMQARG keep must be a whole number from 1 to 10000')
end
if redis.call('HEXISTS', row, 'payload') == 0 then
  return 0
end
redis.call('RPUSH', logs, line)
redis.call('LTRIM', logs, -keep, -1)
return { redis.call('LLEN', logs) }
