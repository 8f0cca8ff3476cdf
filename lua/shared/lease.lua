-- include: search_budget

-- Return the payload budget of one source of jobs. It becomes `is_full` when a job does not fit.
local function new_budget(limit, of_pending)
  return { limit = limit > 0 and limit or math.huge, used = 0, is_full = false, of_pending = of_pending }
end

-- Mark the rows of waiting jobs as active. Each job is appended to `leases`, and to `served` as {id, payload, attempts},
-- followed by its group and uncounted claims if it has them. `claimed_by_group` counts the jobs by group.
-- The jobs that do not fit the budget are removed from `members`. Return the number of ids without a row.
local function put_in_flight(base, deadline, members, served, leases, claimed_by_group, budget)
  local used, limit = budget.used, budget.limit
  local before, lease_slots, served_count = #served, #leases, #served
  for i = 1, #members do
    local id = members[i]
    local row, key = job_row(base, id)
    if row then
      local size = #row[3]
      -- A job in `pending` can have a group if another client put it there. Each may cost a search of the ring.
      local is_costly = row[2] and budget.of_pending and next(claimed_by_group) and redis.call('LLEN', ring) > SHORT_RING
      if is_costly or (used + size > limit and used > 0) then
        budget.is_full = true
        for unclaimed = #members, i, -1 do
          members[unclaimed] = nil
        end
        break
      end
      used = used + size
      local attempts = row[1] == '0' and '1' or digits(tonumber(row[1]) + 1)
      local group, uncounted = row[2], row[4]
      if attempts ~= '1' or vacates ~= '1' then -- review.lua sets `holder` and `reserved` for later claims
        redis.call('HSET', key, 'state', 'active', 'attempts', attempts)
      elseif group then
        redis.call('HSET', key, 'state', 'active', 'attempts', '1', 'holder', '1', 'reserved', marks)
      else
        redis.call('HSET', key, 'state', 'active', 'attempts', '1', 'reserved', marks)
      end
      leases[lease_slots + 1], leases[lease_slots + 2] = deadline, id
      lease_slots, served_count = lease_slots + 2, served_count + 1
      if group then
        claimed_by_group[group] = (claimed_by_group[group] or 0) + 1
      end
      if group or uncounted then
        served[served_count] = { id, row[3], attempts, group or '', uncounted or '' }
      else
        served[served_count] = { id, row[3], attempts }
      end
    end
  end
  budget.used = used
  return #members - (served_count - before)
end

-- Write the leases. Call this before the jobs leave their waiting set, so that a missing permission cannot leave a job
-- in no set.
local function write_leases(active, leases)
  if #leases > 0 then
    redis.call('ZADD', active, unpack(leases))
  end
end
