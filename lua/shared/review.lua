-- For a job that has just been claimed again, decide whether its previous claim counts as an attempt, and update its
-- entry in the reply. Each expired lease adds a strike. An expiry is normally excused (not counted as an attempt),
-- because any job in the worker may have caused the crash. If the job was running alone, this expiry and its earlier
-- ones all count. A job's strikes are cleared once it runs alone and is settled.
--
-- A job that is limited to one attempt must not run again after an expiry, unless it had not started. `reserved` proves
-- that: it passes from each claim to the next until a claim expires after its start, or is made without `marks`.
local function review_claim(base, served)
  local id, previous = served[1], tonumber(served[3]) - 1
  local row, token = base .. 'job:' .. id, digits(previous)
  local job = redis.call(
    'HMGET', row, 'lapses', 'stalled', 'spent', 'isolated', 'strikes', 'excused', 'holder', 'last_error', 'reserved', 'started'
  )
  local settled, isolated = job[3] == token, job[4] == token
  local uncounted, strikes, excused = whole(served[5]) or 0, whole(job[5]) or 0, whole(job[6]) or 0
  if settled and isolated then
    redis.call('HDEL', row, 'isolated', 'strikes', 'excused')
    strikes, excused = 0, 0
  end
  -- EchoMQ does not set `spent` when it retries a job, and records nothing when it reaps one. An unsettled claim has
  -- expired if it was an emq worker's, or if the job has no error, which a retry would have stored.
  local has_expired = job[1] or job[2] or isolated or job[7] == token or (not job[8] and uncounted < previous)
  if has_expired and not settled then
    if isolated then
      uncounted, excused = math.max(0, uncounted - excused), 0
    elseif uncounted < previous then
      uncounted, excused = uncounted + 1, excused + 1
    end
    strikes = strikes + 1
    redis.call('HSET', row, 'uncounted', digits(uncounted), 'strikes', digits(strikes), 'excused', digits(excused))
  end
  local may_have_run = excused > 0 and (job[9] ~= token or (job[10] == token and not settled))
  if vacates == '1' then
    redis.call('HSET', row, 'holder', served[3], 'reserved', marks == '1' and not may_have_run and served[3] or '0')
  end
  if strikes > 0 then
    served[4], served[5], served[6], served[7] = served[4] or '', digits(uncounted), digits(strikes), digits(excused)
    served[8] = may_have_run and '1' or '0'
  end
end
