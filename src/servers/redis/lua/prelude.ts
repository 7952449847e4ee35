/**
 * Runs once in each Lua. It gets the functions in JavaScript by their names, such as `redis.call`, and returns the environment of scripts, their
 * global variables, and the handler of their errors.
 */
export const PRELUDE = `
local natives, null = ...
local G, getinfo, select, type, unpack = _G, debug.getinfo, select, type, unpack
debug, dofile, loadfile, print, module, require, newproxy, getfenv, setfenv = nil

redis = { LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3, REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = '7.0.15', REDIS_VERSION_NUM = 0x0007000f }
cjson, cmsgpack, bit, struct = { null = null }, {}, {}, {}
local own = {}
for name, native in pairs(natives) do
  local library, key = name:match('(%w+)%.(.+)')
  local target = G[library] or own
  target[key] = native
end

-- A long of C has 32 bits in WebAssembly, and 64 on a server.
local format, number = string.format, tonumber
function string.format(pattern, ...)
  local count, values, index = select('#', ...), { ... }, 0
  if type(pattern) == 'string' then
    pattern = pattern:gsub('%%([-+ #%d.]*)(.)', function(flags, letter)
      if letter == '%' then return end
      index = index + 1
      local value = letter:find('[diouxX]') and number(values[index])
      if not value or (value >= 0 and value < 2 ^ 31) then return end
      values[index] = own.integer(flags, letter, value)
      return '%s'
    end)
  end
  return format(pattern, unpack(values, 1, count))
end
function tonumber(value, base)
  if base == nil or base == 10 or not number(value, base) then return number(value, base) end
  return own.parse(value, base)
end

local function unwrapped(isFine, first, ...)
  if not isFine and type(first) == 'table' and type(first.err) == 'string' then return false, first.err end
  return isFine, first, ...
end
local protected = pcall
function pcall(...) return unwrapped(protected(...)) end

setmetatable(G, { __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2) end })
local environment = setmetatable({}, { __index = G, __newindex = function() error('Attempt to modify a readonly table', 2) end })
G._G = environment

local function located(thrown)
  local failure = type(thrown) == 'table' and thrown or { err = 'ERR ' .. tostring(thrown) }
  local level = 2
  while getinfo(level, 'S') and getinfo(level, 'S').source ~= '@user_script' do level = level + 1 end
  failure.line = getinfo(level, 'l') and getinfo(level, 'l').currentline
  return failure
end
return environment, G, located
`;
