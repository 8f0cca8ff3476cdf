-- Decide whether the previous claim of a job that was just claimed again counts as an attempt, and amend the reply.
-- An expired lease is a strike. It is excused, because any job in the dead worker may have been the cause, unless the job
-- ran alone: then its earlier strikes count too. A job that runs alone and is settled loses its strikes.
-- The reply includes the excused expiries, because a worker must not run a job with a single attempt after one.
local function review_claim(base, served)
  local id, previous = served[1], tonumber(served[3]) - 1
  local row = base .. 'job:' .. id
  local job = redis.call('HMGET', row, 'lapses', 'stalled', 'spent', 'isolated', 'strikes', 'excused')
  if not job[1] and not job[2] then
    return
  end
  local settled, isolated = job[3] == digits(previous), job[4] == digits(previous)
  local uncounted, strikes, excused = whole(served[5]) or 0, whole(job[5]) or 0, whole(job[6]) or 0
  if settled and isolated then
    redis.call('HDEL', row, 'isolated', 'strikes', 'excused')
    return
  end
  if not settled then
    if isolated then
      uncounted, excused = math.max(0, uncounted - excused), 0
    elseif uncounted < previous then
      uncounted, excused = uncounted + 1, excused + 1
    end
    strikes = strikes + 1
    redis.call('HSET', row, 'uncounted', digits(uncounted), 'strikes', digits(strikes), 'excused', digits(excused))
  end
  if strikes > 0 then
    served[4], served[5], served[6], served[7] = served[4] or '', digits(uncounted), digits(strikes), digits(excused)
  end
end
