--[[
labels: read what a client needs to filter and group jobs by task, lane and error, without sending their arguments.

The server copies each whole payload into the script, so the script stops after reading 1 MiB to avoid blocking other
clients. The caller then requests the remaining jobs.

A missing value is ''. The state is 'retrying' for a scheduled retry, and for a job that no worker has been able to run,
even during the moment for which a worker holds it.

KEYS   1 dead       zset    unused; with a second key, no node runs the script while the slot migrates
       2 base       string  emq:{q}:
ARGV   1 width      int     bytes to examine of each payload and each error
       2.. id       a job
BUILT  job:<id>     hash    the job, whose dead_at is valid if `spent` equals `attempts`
REPLY  {{call, error, died, state, group} ...} for each job read; `call` is its payload up to a task's arguments
       EMQARG               width is malformed
FULL   runs: it only reads
]]
local dead, base = KEYS[1], KEYS[2]
local width = ARGV[1]

-- include: number
-- include: retrying

width = positive(width)
if not width then
  return redis.error_reply('EMQARG width must be a whole number above 0')
end

local excerpts, bytes_left = {}, 1024 * 1024
for i = 2, #ARGV do
  local id = ARGV[i]
  local row = base .. 'job:' .. id
  local job = redis.pcall('HMGET', row, 'payload', 'last_error', 'dead_at', 'spent', 'attempts', 'state', 'waited', 'group')
  local payload, reason, state, waited = job[1] or '', job[2] or '', job[1] and job[6] or '', job[7]
  if state == 'scheduled' and is_retrying(job[5], redis.call('HGET', row, 'history'), waited) then
    state = 'retrying'
  elseif state == 'active' and waited then
    state = 'retrying'
  end
  local head = string.sub(payload, 1, width)
  local task_at = string.find(head, '"task"', 1, true)
  local call = task_at and string.sub(head, 1, string.find(head, ',"arguments":', task_at, true) or width) or ''
  excerpts[i - 1] = { call, string.sub(reason, 1, width), job[4] == job[5] and job[3] or '', state, job[8] or '' }
  bytes_left = bytes_left - #payload - #reason
  if bytes_left <= 0 then
    break
  end
end
return excerpts
