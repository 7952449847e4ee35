/** What a request does when it is sent alone, and so which other requests it can meet, and at which of its steps. */
import type { AppStep, Message, RequestFacts, Result } from '../../../src/races/plan.js';
import { isReadMethod, SQL_ENDS_TRANSACTION } from '../../../src/races/protocols.js';
import { keySource, kindOf } from '../../../src/races/sources.js';

/** Resources besides tables, keys and other hosts. `ANY` is what a statement touches that goes through a view, a function or a trigger, or names no table. */
const [MEMORY, FILES] = ['(memory)', '(files)'];
export const ANY = '(any)';
/** The files that are compared. Reading a file is no step, so every request may read them. */
const DATA_FILES = '(data files)';
const WRITTEN_TABLE =
  /\b(?:insert\s+into|delete\s+from|merge\s+into|truncate(?:\s+table)?|(?<!\b(?:for|key|do)\s)update)\s+(?:only\s+)?(?:"?\w+"?\.)?"?(\w+)/gi;
const SETS = /^(?:set|setex|psetex|hset|hmset) /;
const LISTS_KEYS = /^(?:keys|scan) /;
const COUNTS = /^(?:incr|incrby|zadd|eval) /;
const READS_A_RELATION = /\bfrom\b|^\s*(?:call|execute|select\s+[\w."]+\s*\()/i;

export interface Access {
  readonly reads: ReadonlySet<string>;
  readonly writes: ReadonlySet<string>;
}

export interface Touch extends Access {
  readonly message: Message;
}

export interface Profile extends Access, RequestFacts {
  readonly result: Result;
  readonly touches: readonly Touch[];
  readonly steps: readonly AppStep[];
  /** What workers send because of it. */
  readonly workerSteps: readonly AppStep[];
  /** Whether a second one has an effect again. */
  readonly isRepeated: boolean;
  /** Whether a second one changes any state, even a journal or only what a GET shows. */
  readonly isCounted: boolean;
  /** Whether it fills or changes a copy of stored data in the memory of the app. */
  readonly usesCacheInMemory: boolean;
}

export interface Seen {
  readonly request: RequestFacts;
  readonly result: Result;
  readonly steps: readonly AppStep[];
  readonly workerSteps?: readonly AppStep[];
  /** The sources of the state that it changes. */
  readonly changed: readonly string[];
  readonly isRepeated: boolean;
  readonly isCounted?: boolean;
  readonly usesCacheInMemory?: boolean;
}

export const joined = (all: readonly Access[]): Access => ({
  reads: new Set(all.flatMap(({ reads }) => [...reads])),
  writes: new Set(all.flatMap(({ writes }) => [...writes])),
});

function accessOf({ protocol, text, keys, peer, isWrite }: Message, tables: readonly string[], indirect: readonly string[]): Access {
  if (protocol === 'redis' && LISTS_KEYS.test(text)) return { reads: new Set([ANY]), writes: new Set() };
  if (protocol !== 'sql') {
    const own = new Set(protocol === 'redis' ? keys.map(keySource) : [`host ${peer}`]);
    return { reads: own, writes: isWrite ? own : new Set() };
  }
  const named = (words: readonly string[]): readonly string[] => {
    const lower = new Set(words.map((word) => word.toLowerCase()));
    return tables.filter((table) => lower.has(table.slice(table.lastIndexOf('/') + 1).toLowerCase()));
  };
  const words: readonly string[] = text.toLowerCase().match(/\w+/g) ?? [];
  const reads = [...named(words), ...(indirect.some((name) => words.includes(name.toLowerCase())) ? [ANY] : [])];
  const writes = named([...text.matchAll(WRITTEN_TABLE)].map(([, name = '']) => name));
  return {
    reads: new Set(reads.length === 0 && READS_A_RELATION.test(text) ? [ANY] : reads),
    writes: new Set(isWrite && writes.length === 0 ? [ANY] : writes),
  };
}

export function profileOf(
  { request, result, steps, workerSteps = [], changed, isRepeated, isCounted = false, usesCacheInMemory = false }: Seen,
  tables: readonly string[],
  indirect: readonly string[] = [],
): Profile {
  const direct = result.messages.map((message): Touch => ({ message, ...accessOf(message, tables, indirect) }));
  const named = joined(direct).writes;
  // Triggers, functions and scripts write what no message names.
  const hidden = changed.filter((source) => ['table', 'redis'].includes(kindOf(source)) && !named.has(source));
  const touches: Touch[] = [];
  let transaction: Touch[] = [];
  for (const touch of direct) {
    const mayHide = touch.writes.size > 0 || touch.reads.has(ANY);
    const own = SQL_ENDS_TRANSACTION.test(touch.message.text)
      ? joined(transaction)
      : { ...touch, writes: new Set([...touch.writes, ...(mayHide ? hidden : [])]) };
    touches.push({ ...own, message: touch.message });
    transaction = /^(?:begin|start)\b/i.test(touch.message.text) ? [] : [...transaction, touches.at(-1) as Touch];
  }
  const { reads, writes } = joined(touches);
  const hasFiles = steps.some(({ kind }) => kind === 'disk');
  const isStored = writes.size > 0 || hasFiles || hidden.length > 0;
  const hasOwnState = !touches.some(({ message }) => message.protocol === 'sql' || message.protocol === 'redis');
  const waits = steps.slice(0, steps.findLastIndex(({ kind }) => kind !== 'timer') + 1).some(({ kind }) => kind === 'timer');
  const mayWrite = !isReadMethod(request.method) || changed.length > 0;
  const inMemory = hasOwnState || waits || (mayWrite && !isStored && changed.length > 0) ? [MEMORY] : [];
  const dataFiles = changed.some((source) => kindOf(source) === 'file') ? [DATA_FILES] : [];
  return {
    ...request,
    result,
    touches,
    steps,
    workerSteps,
    isRepeated,
    isCounted,
    usesCacheInMemory,
    // A request without a store may also read temporary files.
    reads: new Set([...reads, ...inMemory, ...(hasOwnState ? [FILES] : []), DATA_FILES]),
    writes: new Set([...writes, ...hidden, ...(mayWrite ? inMemory : []), ...(hasFiles ? [FILES] : []), ...dataFiles]),
  };
}

const overlaps = (a: ReadonlySet<string>, b: ReadonlySet<string>): boolean =>
  a.size > 0 && b.size > 0 && (a.has(ANY) || b.has(ANY) || [...a].some((one) => b.has(one)));

/** Whether one writes what the other reads or writes. */
export const conflict = (a: Access, b: Access): boolean =>
  overlaps(a.writes, b.writes) || overlaps(a.writes, b.reads) || overlaps(a.reads, b.writes);

/** The messages of `held` before which `other` can make a difference: it conflicts with something before and with something after. */
export function holdPoints(held: Profile, other: Profile): readonly Message[] {
  const steps = held.touches.filter(({ message }) => message.isStep);
  // Then it is not known when the request uses what.
  const isOpaque =
    (held.usesCacheInMemory && other.usesCacheInMemory) ||
    other.writes.has(DATA_FILES) ||
    [MEMORY, FILES].some((resource) => held.reads.has(resource) || held.writes.has(resource));
  // A client of Redis has one connection. Behind its first command that conflicts, both requests go on in lockstep.
  const hasGap = (touch: Touch, at: number): boolean =>
    conflict(joined(steps.slice(at)), other) && conflict(joined(steps.slice(0, touch.message.protocol === 'sql' ? at : at + 1)), other);
  const points = steps.filter((touch, at) => isOpaque || hasGap(touch, at)).map(({ message }) => message);
  // The first trial that fails is the one reported, and a hold directly before a write reads best.
  const rank = ({ isWrite, protocol }: Message): number => (!isWrite ? 2 : protocol === 'redis' ? 1 : 0);
  return points.sort((a, b) => rank(a) - rank(b));
}

/** The message whose reply is worth holding: after its last one, a request can still put an old value into a cache in memory. */
export const replyPoints = (held: Profile, other: Profile): readonly Message[] =>
  held.usesCacheInMemory && other.usesCacheInMemory ? held.result.messages.filter(({ isStep }) => isStep).slice(-1) : [];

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
    protocol !== 'redis' || keys.map(keySource).some((source) => !counters.includes(source) && !transient.includes(source));
  const work = writes.findIndex(isWork);
  const first = writes.slice(0, work === -1 ? undefined : work).flatMap(({ keys }) => keys.map(keySource));
  return [...new Set(counters)].filter((source) => first.includes(source));
}

/** The keys that a request sets after it has read them and then the database. */
function fillsIn(messages: readonly Message[]): readonly Message[] {
  return messages.filter(({ text, keys: [key] }, at) => {
    if (key === undefined || !SETS.test(text)) return false;
    const miss = messages.slice(0, at).findLastIndex((one) => !one.isWrite && one.keys.includes(key));
    const between = messages.slice(miss, at).filter(({ protocol, isStep }) => protocol !== 'redis' && isStep);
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
