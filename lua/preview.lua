--[[
preview: read the beginning and the size of stored values, so that a client can display values of any size.

The server copies each whole value into the script, so the script stops after reading 4 MiB to avoid blocking other
clients. The caller then requests the remaining items. `tail` is the last 64 bytes of a value longer than `width`, and
lets the caller see whether the stored value ends with a truncation marker.

KEYS   1 row        hash    a job's row, or any other hash or list of the queue
       2 base       string  emq:{q}:
ARGV   1 kind       string  'hash' or 'list'
       2 width      int     bytes to return of each value
       3.. item     a field of the hash, or an index into the list
REPLY  {{head, size, tail} ...} one for each item read, in input order; {} for a missing one
       EMQARG               width is malformed
FULL   runs: it only reads
]]
local row, base = KEYS[1], KEYS[2]
local kind, width = ARGV[1], ARGV[2]

-- include: number

width = positive(width)
if not width then
  return redis.error_reply('EMQARG width must be a whole number above 0')
end

local excerpts, bytes_left = {}, 4 * 1024 * 1024
for i = 3, #ARGV do
  local value = redis.call(kind == 'list' and 'LINDEX' or 'HGET', row, ARGV[i])
  excerpts[i - 2] = value and { string.sub(value, 1, width), #value, #value > width and string.sub(value, -64) or '' } or {}
  bytes_left = bytes_left - (value and #value or 0)
  if bytes_left <= 0 then
    break
  end
end
return excerpts
