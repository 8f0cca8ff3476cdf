-- Return the error in a reply of redis.pcall, or nil. Inside a script, a permission error has no code. Redis 7.0 uses
-- the first wording below, and later versions and Valkey the second; both are reported as NOPERM.
local function error_of(reply)
  if type(reply) ~= 'table' or not reply.err then
    return nil
  end
  local message = tostring(reply.err)
  local denied = string.find(message, 'The user executing the script', 1, true)
    or string.find(message, 'ACL failure in script', 1, true)
  return denied and { err = 'NOPERM ' .. string.sub(message, denied) } or reply
end
