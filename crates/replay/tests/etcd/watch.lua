-- Usage: luajit watch.lua URL KEY...
-- For each key, watches from the revision after its write, and prints the key of the first event, or "refused".
-- As in APISIX, the revision becomes a Lua number, and cjson writes the request. Keys are in base64.
local cjson = require("cjson")

local url = arg[1]
-- Closing a response would wait for curl, and a watch lasts until etcd exits. With `exec`, no shell keeps our stderr open.
local responses = {}

local function post(path, body)
  local command = "exec curl -sN --noproxy '*' --max-time 60 -d '%s' %s/v3/%s 2>/dev/null"
  local response = assert(io.popen(command:format(cjson.encode(body), url, path)))
  table.insert(responses, response)
  return response
end

local function first_event(start_revision)
  local request = { key = "AA==", range_end = "AA==", start_revision = start_revision }
  for line in post("watch", { create_request = request }):lines() do
    local result = cjson.decode(line).result
    if not result or result.canceled then
      return "refused"
    elseif result.events then
      return result.events[1].kv.key
    end
  end
  error("the watch ended without an event")
end

for i = 2, #arg do
  local found = cjson.decode(post("kv/range", { key = arg[i] }):read("*a"))
  print(first_event(tonumber(found.kvs[1].mod_revision) + 1))
end
os.exit(0)
