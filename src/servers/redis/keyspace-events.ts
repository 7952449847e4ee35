/** The names and classes of keyspace notifications. See https://redis.io/docs/latest/develop/pubsub/keyspace-notifications/ */

/** Commands whose event is not their own name. */
const COMMANDS_BY_EVENT: Readonly<Record<string, string>> = {
  set: 'setex psetex setnx getset mset msetnx',
  incrby: 'incr decr decrby',
  expire: 'pexpire expireat pexpireat getex',
  copy_to: 'copy',
  lpush: 'lpushx',
  rpush: 'rpushx',
  lpop: 'blpop',
  rpop: 'brpop',
  hset: 'hmset hsetnx',
  zincr: 'zincrby',
  zpopmin: 'bzpopmin',
  zpopmax: 'bzpopmax',
};

const EVENTS = new Map(
  Object.entries(COMMANDS_BY_EVENT).flatMap(([event, names]) => names.split(' ').map((name) => [name, event] as const)),
);

/** What a command reports for a key that it writes. */
export const eventOfCommand = (name: string): string => EVENTS.get(name) ?? name.replace('|', '-');

const CLASSES: readonly (readonly [events: RegExp, letter: string])[] = [
  [/^(?:del|expire|persist|rename_from|rename_to|copy_to)$/, 'g'],
  [/^expired$/, 'x'],
  [/^evicted$/, 'e'],
  [/^new$/, 'n'],
  [/^(?:set|incr|append)/, '$'],
  [/^[lr]/, 'l'],
  [/^x/, 't'],
];

/** The letter of `notify-keyspace-events` that turns an event on. Those of sets, hashes and sorted sets begin with theirs. */
export const classOfEvent = (event: string): string => CLASSES.find(([events]) => events.test(event))?.[1] ?? event.charAt(0);
