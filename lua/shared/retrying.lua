-- Return whether a scheduled job waits because its last claim failed, or because no worker could run it. A job that was
-- delayed on purpose does not, even after an earlier failure: the last line of its history then has an older token.
local function is_retrying(attempts, history, waited)
  return waited or (history and string.match('\n' .. history, '^.*\n%d+ (%d+) ') == attempts)
end
