--[[
enqueue: add jobs to pending, in order. A known id changes nothing, and an error on one job does not affect the others.

Adding the ids to `pending` is not deferred to the end: if that failed, the jobs would have rows but be in no set.

KEYS   1 pending  zset    waiting jobs, all at score 0
       2 base     string  emq:{q}:
ARGV   1.. id, payload    pairs: a JOB id, and bytes
BUILT  job:<id>   hash    the job
       wake:emq   list    one token if no job was waiting
REPLY  {verdict ...}      one for each pair, in input order; a server error on an item is its verdict
       1                  enqueued
       0                  the job already exists, in any state; nothing was written
       EMQKIND            the id is not JOB-namespaced
FULL   refused: it admits new work
]]
local pending, base = KEYS[1], KEYS[2]

-- include: known
-- include: wake
-- include: admit
-- include: error_of

local function enqueue(id, payload, row, is_unknown)
  if string.sub(id, 1, 3) ~= 'JOB' then
    return redis.error_reply('EMQKIND a job id must begin with JOB')
  end
  if not is_unknown and is_known(row) then
    return 0
  end
  return admit(base, row, pending, id, payload) and 1 or 0
end

-- Most calls enqueue a single job. Lua creates a script's functions on every run, so returning here saves the time of
-- creating the functions below, which only batches need.
if #ARGV == 2 then
  local id = ARGV[1]
  local ok, verdict = pcall(enqueue, id, ARGV[2], base .. 'job:' .. id)
  return { ok and verdict or error_of(type(verdict) == 'table' and verdict or { err = tostring(verdict) }) }
end

-- include: each

local args, rows, count = ARGV, {}, #ARGV / 2
for i = 1, count do
  local id = args[2 * i - 1]
  rows[i] = base .. 'job:' .. id
end
-- If none of these ids exists yet, the only possible duplicate is an id that is repeated in this call, which `admit`
-- detects.
local all_unknown = none_known(rows)

local function check_and_enqueue(i)
  return enqueue(args[2 * i - 1], args[2 * i], rows[i], all_unknown)
end

local was_empty = false

-- Fast path: add all ids to `pending` with one command. Return true if all were new, so that only their rows remain to
-- be written. If this returns false, the caller checks each job with `admit`. Writing the rows last is safe, because an
-- id without a row is never claimed.
local function add_all()
  local members = {}
  for i = 1, count do
    local id = args[2 * i - 1]
    if string.sub(id, 1, 3) ~= 'JOB' then
      return false
    end
    members[2 * i - 1], members[2 * i] = '0', id
  end
  was_empty = call('ZCARD', pending) == 0
  return call('ZADD', pending, unpack(members)) == count
end

local function create(i)
  call('HSET', rows[i], 'state', 'pending', 'attempts', '0', 'payload', args[2 * i])
  return 1
end

local ran, all_new = false, false
if all_unknown then
  ran, all_new = pcall(add_all)
end
local verdicts = each(count, ran and all_new and create or check_and_enqueue)
for i = 1, was_empty and count or 0 do
  if verdicts[i] == 1 then
    wake(base)
    break
  end
end
return verdicts
