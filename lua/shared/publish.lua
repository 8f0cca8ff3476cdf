-- Publish an event about a job. `fields` holds any further members of the JSON object, each after a comma.
-- All of a server's databases share a channel, so the event names its own. A script cannot find out which database it
-- runs in, so it must take `database` as an argument.
local function publish_event(base, name, id, fields)
  local event = string.format('{"event":"%s","job":"%s"%s,"_db":"%s"}', name, id, fields or '', database)
  redis.pcall('PUBLISH', base .. 'events', event)
end
