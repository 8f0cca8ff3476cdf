-- Call `step(i)` for i from 1 to `count`, and return a list with each call's result or error. An error does not affect
-- the other items. The loop runs inside one pcall that is restarted after an error, because a pcall per item is too
-- slow.
local function each(count, step)
  local results = {}
  local function run_remaining()
    for i = #results + 1, count do
      results[i] = step(i)
    end
  end
  while #results < count do
    local ok, failure = pcall(run_remaining)
    if not ok then
      results[#results + 1] = error_of(type(failure) == 'table' and failure or { err = tostring(failure) })
    end
  end
  return results
end
