--[[
drain: delete the jobs that wait in one set, with their logs. Children of flows are kept.

KEYS   1 source     zset    pending, schedule or a lane
       2 base       string  emq:{q}:
ARGV   1 group      string  the group of the lane, or ''
       2 skip       int     members to skip, 0 or more
       3 limit      int     at most this many, 1 to 1000
BUILT  job:<id>     hash    the job
       job:<id>:logs list its log
       job:<id>:dependencies string how many children a parent still waits for
       job:<id>:processed hash completed child -> its result
       job:<id>:failed hash child that failed the parent -> its reason
       job:<id>:unsuccessful hash ignored or lost child -> its reason
       job:<id>:children hash child that has not completed -> its on_death and queue
       de:<dedup>   string  the job that holds a natural key
       ring         list    groups that can be served
       groups       set     groups whose lane has jobs
       schedule     zset    delayed jobs
       wake:emq     list    one token if a worker has something to do
       g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       gordered     hash    ordered group -> the scheduled job that blocks its lane
       paused       set     paused groups
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  {removed, kept, left}  jobs deleted, children of flows that were kept, and jobs left because searches were costly
       EMQARG               skip or limit is malformed
FULL   runs: it serves existing work
]]
local source, base = KEYS[1], KEYS[2]
local group, skip, limit = ARGV[1], ARGV[2], ARGV[3]

-- include: number
-- include: branded
-- include: discard
-- include: dedup
-- include: unblock
-- include: emptied

skip, limit = whole(skip), positive(limit)
if not skip or not limit or limit > 1000 then
  return redis.error_reply('EMQARG skip must be a whole number, and limit one from 1 to 1000')
end
if group ~= '' then
  redis.call('LLEN', base .. 'ring') -- fail on a wrong type before any write
end

local members = redis.call('ZRANGE', source, digits(skip), digits(skip + limit - 1))
local examined, kept = 0, 0
while examined < #members and search_budget > 0 do
  examined = examined + 1
  local id = members[examined]
  local job = is_branded(id) and redis.pcall('HMGET', base .. 'job:' .. id, 'parent', 'dedup', 'after', 'group') or {}
  if job[1] then
    kept = kept + 1
  else
    if is_branded(id) then
      discard(base, id)
      free_key(base, id, job[2], true, job[3])
      unblock_lane(base, job[4], id)
    end
    redis.call('ZREM', source, id)
  end
end
if group ~= '' then
  drop_lane_if_empty(base, group)
end
return { examined - kept, kept, #members - examined }
