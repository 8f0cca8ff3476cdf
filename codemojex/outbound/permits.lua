--[[
permits: when messages may go to Telegram, by the limits that all processes with one bot's token share.

A budget is a key that lives for as long as what was spent on it weighs: each message makes it live longer by its
interval, and one that is gone is as good as new. So nothing is left behind, and no clock is compared.

KEYS   1 all        string  of all chats together
       2.. chat     string  the chat of each message
       last base    string  the prefix of these keys; it never exists, so no node runs this on a migrating slot
ARGV   1 interval   ms      that a message costs of all chats together
       2 ahead      ms      that may be spent before they have passed
       3 horizon    ms      for how long from now messages are given their time
       4..          ms      interval and ahead of each chat
REPLY  two words for each message, in order
       0, ms                it is counted, and may go after so many ms
       1, ms                its chat has to wait so long before it asks again
       2, ms                every chat has to
]]
local function left(key)
  return math.max(redis.call('PTTL', key), 0)
end

local interval, ahead, horizon = tonumber(ARGV[1]), tonumber(ARGV[2]), tonumber(ARGV[3])
local all, reply = left(KEYS[1]), {}
for place = 2, #KEYS - 1 do
  local its_interval, its_ahead = tonumber(ARGV[2 * place]), tonumber(ARGV[2 * place + 1])
  local chat = left(KEYS[place])
  local word, wait = 0, math.max(all - ahead, 0)
  if wait > horizon then
    word, wait = 2, wait - horizon
  elseif chat > its_ahead then
    word, wait = 1, chat - its_ahead
  else
    all = all + interval
    redis.call('SET', KEYS[1], '', 'PX', all)
    redis.call('SET', KEYS[place], '', 'PX', chat + its_interval)
  end
  reply[#reply + 1], reply[#reply + 2] = word, wait
end
return reply
