local woken = false -- one token per call is enough, because no worker can claim until the script ends

-- Wake one idle worker, which wakes the next if work remains. The token has its own list, because EchoMQ's consumers
-- would take it from `wake` and usually have no use for it. Errors are ignored: the transition has already happened,
-- and the next tick finds the work anyway.
local function wake(base)
  if not woken and redis.pcall('LLEN', base .. 'wake:emq') == 0 then
    redis.pcall('LPUSH', base .. 'wake:emq', '1')
  end
  woken = true
end
