--[[
permissions: report which of the commands that scripts need are refused to the caller's account. It runs none of them.

A script ignores the error of a step that follows a job's transition, because the reply must report that transition.
So a missing permission could drop a completed id or a rate limit unnoticed. A worker therefore asks before it starts.

KEYS   1 pending  zset    stands for the queue's keys
       2 base     string  emq:{q}:
BUILT  events     channel the queue's events
REPLY  {command ...}      the refused commands; none if the server cannot tell
FULL   runs: it only reads
]]
local pending, base = KEYS[1], KEYS[2]

-- By their number of arguments. COPY is left out, because complete.lua can do without it.
local COMMANDS = {
  [0] = 'time',
  'decr del exists get hgetall hkeys hlen hrandfield llen lpop persist pttl scan scard smembers type unlink zcard',
  'hdel hexists hget hmget hscan lindex lpos lpush pexpire publish rpush sadd set sismember smismember srem sscan '
    .. 'zmscore zrem zscore',
  'hincrby hset hsetnx lrange lrem ltrim zadd zrange zrangebylex zrangebyscore zremrangebyrank zremrangebyscore',
}

local refused = {}
for count = 0, #COMMANDS do
  for command in string.gmatch(COMMANDS[count], '%S+') do
    local args = { command == 'publish' and base .. 'events' or pending, '0', '0' }
    local can_tell, is_allowed = pcall(redis.acl_check_cmd, command, unpack(args, 1, count))
    if can_tell and not is_allowed then
      refused[#refused + 1] = command
    end
  end
end
return { unpack(refused) }
