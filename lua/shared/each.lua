-- Return the result or the error of `step` for each of 1 to `count`, in order. An error does not affect the other items.
-- One pcall runs until the next error, because a pcall per item would cost more than some steps.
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
