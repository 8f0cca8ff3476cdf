--[[
vacate: free the lane places of jobs that were cancelled or removed while they ran, now or after a lease.

Such a job counts toward its lane's limit until its handler has ended. A job that kept no place is ignored.

KEYS   1 stopping   zset    lane place -> its deadline, server ms
       2 base       string  emq:{q}:
ARGV   1 lease      int     ms from now; 0 frees the places now
       2.. place            the job's id, token and group, separated by spaces
BUILT  g:<group>:pending zset waiting jobs of a lane
       gactive      hash    group -> jobs in flight
       glimit       hash    group -> concurrency limit
       paused       set     paused groups
       ring         list    groups that can be served
       wake:emq     list    one token if a worker has something to do
       wake         list    the same for EchoMQ's consumers, for each lane that enters the ring
REPLY  1                    done
       EMQARG               lease is malformed
FULL   runs: it serves existing work
]]
local stopping, base = KEYS[1], KEYS[2]
local lease = ARGV[1]

-- include: number
-- include: vacate

lease = whole(lease)
if not lease then
  return redis.error_reply('EMQARG a lease must be a whole number of ms')
end
-- include: clock

-- include: ignore_full
for i = 2, #ARGV do
  if lease == 0 then
    vacate(base, ARGV[i])
  else
    redis.call('ZADD', stopping, 'XX', digits(now + lease), ARGV[i])
  end
end
return 1
