-- Parse a non-negative integer, or return nil. Only digits are valid; tonumber alone would accept '1e3', ' 5 ' and
-- '0x10'.
local function whole(text)
  if text and #text <= 15 and (text == '0' or string.find(text, '^[1-9]%d*$')) then
    return tonumber(text)
  end
  return nil
end

local function positive(text)
  if text == '0' then
    return nil
  end
  return whole(text)
end

-- Format an integer as plain digits. Lua would write a large one in exponent notation.
local function digits(number)
  return string.format('%.0f', number)
end
