local woken = false -- one token per call is enough, because no worker can claim until the script ends

-- Wake one idle worker by pushing a token to `wake:emq`. That worker wakes the next one if work remains. emq uses its
-- own list, because EchoMQ's consumers would take tokens from `wake` that are not meant for them. Errors are ignored,
-- because the job has already been written and a worker's next periodic check finds it anyway.
local function wake(base)
  if not woken and redis.pcall('LLEN', base .. 'wake:emq') == 0 then
    redis.pcall('LPUSH', base .. 'wake:emq', '1')
  end
  woken = true
end
