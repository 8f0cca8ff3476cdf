--[[
permits: decide when messages may be sent, under the limits that all processes with one bot token share.

A budget is a key whose time to live is its backlog: each message extends it by one interval, and a missing key is a
full budget. A key's age is also derived from its time to live. Idle keys therefore expire, and no clocks are compared.
If the server's clock steps back, every time to live grows. A key whose TTL exceeds its initial TTL is deleted.

KEYS   1 all         string  the budget of all messages; its value is the fraction of a ms added by rounding up
       2 bulk        string  the budget of bulk messages; its value is the time to live that it was given
       3 throughput  string  the moving average of accepted messages per second
       4 backoff     string  the rate of the latest backoff; it expires when the limit is lifted
       5.. chat      string  the budget of each message's chat, with a value like that of bulk
       last base     string  the prefix of these keys; it never exists, so no node runs this on a migrating slot
ARGV   1 accepted    float   messages that Telegram accepted since the caller's last call
       2, 3          ms      the interval and burst allowance of all messages; an interval of 0 means no limit
       4, 5          ms      the interval and burst allowance of bulk messages
       6..                   for each message: its chat's interval and burst allowance, the longest wait to grant,
                             and 1 if it is a bulk message
REPLY  the throughput, the backoff's rate and its time to live (negative if there is none), then for each message:
       0, ms                 granted; send it after this wait
       1, ms                 refused; its chat must wait this long
       2, ms                 refused; the bot-wide backlog is this long
]]
local ALL, BULK, THROUGHPUT, BACKOFF = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local accepted = tonumber(ARGV[1])
local interval, burst = tonumber(ARGV[2]), tonumber(ARGV[3])
local bulk_interval, bulk_burst = tonumber(ARGV[4]), tonumber(ARGV[5])
local METER_MS = 20000
local MAX_BACKOFF_MS = 121000 -- the longest flood wait and the recovery in adaptive_rate.py, rounded up

local function left(key, longest)
  local ttl = redis.call('PTTL', key)
  -- A budget whose value is not a number is left to expire.
  if ttl > 0 and ttl > (longest or tonumber(redis.call('GET', key)) or ttl) then
    redis.call('DEL', key)
    return 0
  end
  return math.max(ttl, 0)
end

local function set_backlog(key, ms)
  redis.call('SET', key, ms, 'PX', ms)
end

local function number(key)
  return tonumber(redis.call('GET', key)) or 0
end

local throughput = number(THROUGHPUT) * math.exp((left(THROUGHPUT, METER_MS) - METER_MS) / 1000) + accepted
redis.call('SET', THROUGHPUT, tostring(throughput), 'PX', METER_MS)
local backoff = left(BACKOFF, MAX_BACKOFF_MS)
local reply = { tostring(throughput), tostring(number(BACKOFF)), backoff > 0 and backoff or -2 }

local all = interval > 0 and math.max(left(ALL, METER_MS + burst + interval) - number(ALL), 0) or 0
for place = 5, #KEYS - 1 do
  local at = 4 * place - 14
  local chat_interval, chat_burst = tonumber(ARGV[at]), tonumber(ARGV[at + 1])
  local horizon, is_bulk = tonumber(ARGV[at + 2]), ARGV[at + 3] == '1'
  local chat, bulk = left(KEYS[place]), is_bulk and left(BULK) or 0
  local verdict, wait = 0, math.max(all - burst, bulk - bulk_burst, 0)
  if wait > horizon then
    verdict = 2
  elseif chat > chat_burst then
    verdict, wait = 1, chat - chat_burst
  else
    set_backlog(KEYS[place], chat + chat_interval)
    if is_bulk then
      set_backlog(BULK, bulk + bulk_interval)
    end
    if interval > 0 then
      all = all + interval
      redis.call('SET', ALL, tostring(math.ceil(all) - all), 'PX', math.ceil(all))
    end
  end
  reply[#reply + 1], reply[#reply + 2] = verdict, math.ceil(wait)
end
return reply
