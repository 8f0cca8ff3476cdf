--[[
drain: jobs that wait in one set are removed, rows and logs too; those in flight and those of flows stay.

KEYS   1 source     zset    pending, schedule or a lane
       2 base       string  emq:{q}:
ARGV   1 group      string  whose lane it is, '' for the others
       2 skip       int     members to leave aside, 0 or more
       3 limit      int     at most this many, 1 to 1000
BUILT  job:<id>     hash    the job
       job:<id>:logs list   its log, and what it heard of its children, which all came to an end
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash child -> what came of it
       job:<id>:failed hash child -> why it died, and the parent with it
       job:<id>:unsuccessful hash child -> why it died, where the parent goes on without it
       de:<dedup>   string  the natural key that it had
       ring         list    rota of groups that can be served: an empty lane leaves it
       groups       set     groups whose lane has jobs
REPLY  {removed, kept}      how many are gone, how many belong to a flow and stay
       EMQARG               skip or limit is malformed
]]
local source, base = KEYS[1], KEYS[2]
local group, skip, limit = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: branded
-- include: beside
-- include: dedup

skip, limit = whole(skip), positive(limit)
if not skip or not limit or limit > 1000 then
  return redis.error_reply('EMQARG skip is a whole number, a limit one from 1 to 1000')
end
if group ~= '' then
  redis.call('LLEN', base .. 'ring') -- not a list: refused before anything is written
end

local members = redis.call('ZRANGE', source, digits(skip), digits(skip + limit - 1))
local kept = 0
for at = 1, #members do
  local id = members[at]
  local job = branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'parent', 'dedup') or {}
  if job[1] then
    kept = kept + 1
  else
    if branded(id) then
      redis.call('DEL', base .. 'job:' .. id, beside(base, id))
      free_key(base, id, job[2], true)
    end
    redis.call('ZREM', source, id)
  end
end
if group ~= '' and redis.call('ZCARD', source) == 0 then
  redis.call('LREM', base .. 'ring', 0, group)
  redis.pcall('SREM', base .. 'groups', group)
end
return { #members - kept, kept }
