-- Keep a lane's name for as long as the lane has a setting, because an idle lane has no job whose payload names it.
-- `name` may be '' or nil. Errors are ignored: the setting has been changed, and the name is only a label.
local function update_lane_name(base, group, name)
  local has_setting = redis.pcall('SISMEMBER', base .. 'paused', group) == 1
    or redis.pcall('HEXISTS', base .. 'glimit', group) == 1
    or redis.pcall('HEXISTS', base .. 'grate', group) == 1
    or redis.pcall('HEXISTS', base .. 'gweight', group) == 1
  if not has_setting then
    redis.pcall('HDEL', base .. 'gnames', group)
  elseif name and name ~= '' then
    redis.pcall('HSET', base .. 'gnames', group, name)
  end
end
