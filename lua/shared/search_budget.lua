-- A search of the ring takes linear time, about 3 ms for 100,000 lanes. This is how many more entries the call may pass.
-- A search is never cut short, so a script that handles many lanes checks the budget before each one. Once the budget is
-- spent, the script leaves the remaining lanes to its next call.
local search_budget = 200000
local SHORT_RING = 200 -- a ring of up to this many entries is cheap to search
