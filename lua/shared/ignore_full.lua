-- Let the script run on a full server. Such a server refuses a script only if its first write may allocate memory.
-- This write allocates nothing, and it changes nothing, because the base key never exists.
redis.call('PERSIST', base)
