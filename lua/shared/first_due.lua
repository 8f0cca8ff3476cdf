-- Wake an idle worker if this job is due before all others, so that the worker learns the new due time. Errors are
-- ignored: the
-- transition has already happened, and the next tick finds the job anyway.
local function wake_if_first(base, schedule, id)
  if redis.pcall('ZRANGE', schedule, 0, 0)[1] == id then
    wake(base)
  end
end
