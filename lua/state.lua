--[[
state: return the state of a job, according to the set that holds it.

An id whose payload was passed on by debouncing has the state of the job that received it.

KEYS   1 row        hash    the job
       2 base       string  emq:{q}:
ARGV   1 id         string
       2 task       string  the task that the job must call, or '' for any job
BUILT  job:<id>     hash    the job that received its payload
       pending      zset    waiting jobs without a lane
       active       zset    jobs in flight
       schedule     zset    scheduled jobs
       dead         zset    dead letters
       g:<group>:pending zset waiting jobs of a lane
REPLY  pending              is waiting, without a lane
       lane                 is waiting in its lane
       active               is in flight
       scheduled            is scheduled
       dead                 is dead
       awaiting_children    is the parent of a flow
       completed            was completed, and is remembered
       cancelled            was cancelled, and is remembered
       unknown              has a row and is in no set
       absent               has no row or only a marker that lingers (see complete.lua), or calls another task
FULL   runs: it only reads
]]
local row, base = KEYS[1], KEYS[2]
local id, task = ARGV[1], ARGV[2]

-- include: find_job
-- include: state_of

local state, group
id, row, state, group = find_job(base, id, task)
if not id then
  return 'absent'
end
return state_of(base, id, state, group)
