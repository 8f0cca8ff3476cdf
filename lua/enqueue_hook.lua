--[[
enqueue_hook: add the job that runs a dead job's hook, even if the server is out of memory.

The job replaces a record of the same size, which the caller deletes next. If a full server refused the job, the records
that fill it could never leave.

KEYS   1 row      hash    the job
       2 base     string  emq:{q}:
ARGV   1 id       string  a JOB id
       2 payload  bytes
       3 group    string  the job's lane; '' if it has none
BUILT  job:<id>   hash    the job, by its name
       pending    zset    waiting jobs without a lane
       g:<group>:pending zset the lane
       ring       list    groups that can be served
       gactive    hash    group -> jobs in flight
       glimit     hash    group -> concurrency limit
       groups     set     groups whose lane has jobs
       paused     set     paused groups
       wake:emq   list    one token if a worker has something to do
       wake       list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  1                  enqueued
       0                  the job already exists, in any state; nothing was written
FULL   runs: it serves existing work
]]
local row, base = KEYS[1], KEYS[2]
local id, payload, group = ARGV[1], ARGV[2], ARGV[3]

-- include: create

if is_known(row) then
  return 0
end
-- include: ignore_full
create_job(base, id, payload, group)
return 1
