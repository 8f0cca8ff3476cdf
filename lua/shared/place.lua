-- Return where a job that is being settled is: 'active', or 'lane' or 'pending' after its lease was reaped. Return nil if
-- it is anywhere else, which means that the caller no longer holds it.
local function place_of(base, id, group)
  if redis.call('ZSCORE', base .. 'active', id) then
    return 'active'
  end
  if group and redis.call('ZSCORE', base .. 'g:' .. group .. ':pending', id) then
    return 'lane'
  end
  if redis.call('ZSCORE', base .. 'pending', id) then
    return 'pending'
  end
  return nil
end

-- The last write of a settle to what decides where the job is: when a step is refused half-way, by a missing
-- permission, no job is in no set.
local function take_out(base, id, group, place)
  local from = base .. 'active'
  if place == 'lane' then
    from = base .. 'g:' .. group .. ':pending'
  elseif place == 'pending' then
    from = base .. 'pending'
  end
  redis.call('ZREM', from, id)
end

-- What a settle does to the books of lanes. A server makes the functions of a script anew for each call, so these are made
-- when a job has a group.
local function make_books()
  -- include: lane
  -- include: lane_books

  return function(base, group, place, jobs, in_flight, limit)
    local lane = base .. 'g:' .. group .. ':pending'
    if place == 'active' then
      in_flight = in_flight or leave_flight(base, group, jobs)
      if looks > 0 and redis.call('ZCARD', lane) == 0 then
        return -- as most lanes are; their limit is not asked for
      end
      limit = limit or limit_of(base, group)
      if in_flight < limit and limit <= in_flight + jobs then
        if redis.call('ZCARD', lane) > 0 and is_open(base, group, in_flight) then
          ring_in(base, group)
        end
      elseif looks > 0 then
        look_for(base, group, in_flight)
      end
    elseif place == 'lane' and redis.call('ZCARD', lane) == 0 then
      ring_out(base, group)
    end
  end
end

local write_books

-- The last writes of a settle: a lane that was at its limit until now, or is missing in the rota, is served on, and an empty
-- one leaves it. The job (or so many of the group) is settled by then, so broken books must not make it read refused.
-- Whoever has written and read them for many groups says what is left in flight, and the limit.
local function keep_books(base, group, place, jobs, in_flight, limit)
  if group then
    write_books = write_books or make_books()
    pcall(write_books, base, group, place, jobs or 1, in_flight, limit)
  end
end

local function count(base, metric, jobs)
  redis.pcall('HINCRBY', base .. 'metrics:' .. metric, 'count', jobs)
end
