-- For wrk: posts the JSON bodies in the file that its argument names, one per line, in random order.
local requests = {}

function init(args)
  for body in io.lines(args[1]) do requests[#requests + 1] = wrk.format("POST", nil, nil, body) end
end

function request() return requests[math.random(#requests)] end

function done(summary, latency)
  local errors = summary.errors
  print(string.format('{"count":%d,"rate":%f,"median_us":%d,"errors":%d}', summary.requests,
    1e6 * summary.requests / summary.duration, latency:percentile(50),
    errors.connect + errors.read + errors.write + errors.status + errors.timeout))
end
