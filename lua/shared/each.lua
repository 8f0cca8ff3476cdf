-- Return the result or the error of `step` for each of 1 to `count`, in order. An error does not affect the other items.
-- One pcall runs until the next error, because a pcall per item would cost more than some steps.
local function each(count, step)
  local answers = {}
  local function go_on()
    for at = #answers + 1, count do
      answers[at] = step(at)
    end
  end
  while #answers < count do
    local whole, broken = pcall(go_on)
    if not whole then
      answers[#answers + 1] = trouble(type(broken) == 'table' and broken or { err = tostring(broken) })
    end
  end
  return answers
end
