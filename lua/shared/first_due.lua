-- Wake an idle worker if this job is due before all others, so that the worker learns the new due time. Errors are
-- ignored, because the job is already scheduled and a worker's next periodic check finds it anyway.
local function wake_if_first(base, schedule, id)
  if redis.pcall('ZRANGE', schedule, 0, 0)[1] == id then
    wake(base)
  end
end
