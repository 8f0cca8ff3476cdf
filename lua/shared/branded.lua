-- Return whether a value is a well-formed branded id. Only such a value may become part of a key.
local function is_branded(id)
  if #id ~= 14 then
    return false
  end
  if string.find(id, '^[A-Z][A-Z][A-Z][0-9][0-9A-Za-z]+$') then -- a value that starts with a digit is in range
    return true
  end
  if not string.find(id, '^[A-Z][A-Z][A-Z]A[0-9A-Za-z]+$') then
    return false
  end
  local highest = 'AzL8n0Y58m7'
  for i = 1, 11 do
    local digit, limit = string.byte(id, i + 3), string.byte(highest, i)
    if digit ~= limit then
      return digit < limit
    end
  end
  return true
end
