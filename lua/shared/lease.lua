-- Mark the rows of waiting jobs as active. Each job is appended to `leases`, and to `served` as {id, payload, attempts},
-- followed by its group and uncounted claims if it has them. `claimed_by_group` counts the jobs by group.
-- Return the number of ids without a row.
local function put_in_flight(base, deadline, members, served, leases, claimed_by_group)
  local before, lease_slots, served_count = #served, #leases, #served
  for i = 1, #members do
    local id = members[i]
    local row = job_row(base, id)
    if row then
      local attempts = row[1] == '0' and '1' or digits(tonumber(row[1]) + 1)
      local group, uncounted = row[2], row[4]
      redis.call('HSET', base .. 'job:' .. id, 'state', 'active', 'attempts', attempts)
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
  return #members - (served_count - before)
end

-- Write the leases. Call this before the jobs leave their waiting set, so that a missing permission cannot leave a job
-- in no set.
local function write_leases(active, leases)
  if #leases > 0 then
    redis.call('ZADD', active, unpack(leases))
  end
end
