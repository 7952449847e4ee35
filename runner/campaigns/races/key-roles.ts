/** What the commands of a request show about its keys. */
import type { Message, Result } from '../../../src/races/observation.js';
import { keySource } from '../../../src/races/stores/redis/keys.js';
import { REDIS } from '../../../src/races/stores/redis/protocol.js';

const SETS = /^(?:set|setex|psetex|hset|hmset) /;
const COUNTS = /^(?:incr|incrby|zadd|eval) /;

/** Whether a GET reads no store, or reads less the second time although it has filled none. */
export function isServedFromMemory(first: Result, again: Result): boolean {
  const steps = first.messages.filter(({ isStep }) => isStep);
  const spared = steps.filter(({ signature }) => !again.messages.some((one) => one.signature === signature));
  return steps.length === 0 || (spared.some(({ isWrite }) => !isWrite) && !spared.some(({ text }) => SETS.test(text)));
}

/** Separates the words of a name in camel case. */
export const underscored = (name: string): string => name.replace(/([a-z])([A-Z])/g, '$1_$2');

export const keysOfCommand = (command: string, messages: readonly Message[]): readonly string[] =>
  messages.flatMap(({ text, keys }) => (text.startsWith(`${command} `) ? keys : []));

/** Whether the name of a table, in snake or camel case, says that it records attempts. */
export const namesJournal = (table: string): boolean => /audit(?!or)|(?:^|[_/])(?:logs?|attempts?)$/i.test(underscored(table));

/** The Redis keys that a request counts up and down again, as a limit on concurrency does. */
export function slotsIn(messages: readonly Message[]): readonly string[] {
  return keysOfCommand('incr', messages)
    .filter((key) => keysOfCommand('decr', messages).includes(key))
    .map(keySource);
}

/**
 * The Redis keys in which a request counts itself before it writes anything else, as a rate limit does.
 * @param expiresSoon whether a key expires within about a day
 * @param transient keys such as locks, which may come first
 */
export function rateLimitsIn(
  messages: readonly Message[],
  expiresSoon: (source: string) => boolean,
  transient: readonly string[],
): readonly string[] {
  const writes = messages.filter(({ isWrite }) => isWrite);
  const counters = writes.flatMap(({ text, keys }) => (COUNTS.test(text) ? keys.map(keySource).filter(expiresSoon) : []));
  const isWork = ({ protocol, keys }: Message): boolean =>
    protocol !== REDIS || keys.map(keySource).some((source) => !counters.includes(source) && !transient.includes(source));
  const work = writes.findIndex(isWork);
  const first = writes.slice(0, work === -1 ? undefined : work).flatMap(({ keys }) => keys.map(keySource));
  return [...new Set(counters)].filter((source) => first.includes(source));
}

/** The keys that a request sets after it has read them and then the database. */
function fillsIn(messages: readonly Message[]): readonly Message[] {
  return messages.filter(({ text, keys: [key] }, at) => {
    if (key === undefined || !SETS.test(text)) return false;
    const miss = messages.slice(0, at).findLastIndex((one) => !one.isWrite && one.keys.includes(key));
    const between = messages.slice(miss, at).filter(({ protocol, isStep }) => protocol !== REDIS && isStep);
    return miss !== -1 && between.length > 0 && between.every(({ isWrite }) => !isWrite);
  });
}

/** The Redis keys that requests in turn fill from the database after a miss. One that is set again although it was there is no cache. */
export function cachesIn(requests: readonly (readonly Message[])[]): readonly string[] {
  const all = requests.flat().filter(({ text }) => !/^p?expire/.test(text));
  const isHit = (fill: Message): boolean =>
    SETS.test(all.slice(0, all.indexOf(fill)).findLast(({ isWrite, keys }) => isWrite && keys.includes(fill.keys[0] ?? ''))?.text ?? '');
  const fills = requests.flatMap(fillsIn);
  const sourceOf = ({ keys }: Message): string => keySource(keys[0] ?? '');
  const updated = new Set(fills.filter(isHit).map(sourceOf));
  return fills.map(sourceOf).filter((source) => !updated.has(source));
}
