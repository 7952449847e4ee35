/** Streams, and groups of consumers that share their entries. */
import { syntaxError } from '../arguments.js';
import { type Call, command, type Commands, container, type WAITING } from '../command.js';
import { type Keyspace, STREAM } from '../keyspace.js';
import { NO_ARRAY, OK, type Reply, ReplyError } from '../reply.js';
import {
  compareIds,
  FIRST_ID,
  formatId,
  type Group,
  LAST_ID,
  parseId,
  type Pending,
  Stream,
  type StreamEntry,
  type StreamId,
} from '../stream.js';

const EMPTY = new Stream();
const streamOf = (db: Keyspace, key: string): Stream => db.get(key, STREAM) ?? EMPTY;

const shown = ({ id, fields }: StreamEntry): Reply => [formatId(id), fields];

type Trim = (stream: Stream) => number;

/** Reads `MAXLEN ~ 100` and its like. Approximate limits are exact here. */
function trimOf({ args }: Call): Trim | undefined {
  const option = args.option('MAXLEN', 'MINID');
  if (option === undefined) return undefined;
  const isApproximate = args.option('~', '=') === '~';
  let trim: Trim;
  if (option === 'MAXLEN') {
    const max = args.integer();
    if (max < 0) throw new ReplyError('ERR The MAXLEN argument must be >= 0.');
    trim = (stream) => stream.trimToLength(max);
  } else {
    const first = parseId(args.next());
    trim = (stream) => stream.trimBefore(first);
  }
  if (args.option('LIMIT') === undefined) return trim;
  if (!isApproximate) throw new ReplyError('ERR syntax error, LIMIT cannot be used without the special ~ option');
  args.integer();
  return trim;
}

function add(call: Call): Reply {
  const { args, db } = call;
  const key = args.next();
  const mayCreate = args.option('NOMKSTREAM') === undefined;
  const trim = trimOf(call);
  const id = args.next();
  if (args.left === 0 || args.left % 2 === 1) throw new ReplyError("ERR wrong number of arguments for 'xadd' command");
  if (id !== '*' && !id.endsWith('-*') && compareIds(parseId(id), FIRST_ID) === 0) {
    throw new ReplyError('ERR The ID specified in XADD must be greater than 0-0');
  }
  if (!mayCreate && db.get(key, STREAM) === undefined) return null;
  const stream = db.get(key, STREAM) ?? STREAM.create();
  const next = stream.nextId(id, db.now());
  stream.add(next, args.rest());
  db.edited(key, stream);
  notified(db, key, trim?.(stream) ?? 0, 'xtrim');
  return formatId(next);
}

/** A consumer exists from its first use. */
function seen(db: Keyspace, key: string, group: Group, consumer: string): void {
  if (!group.consumers.has(consumer)) db.notify('xgroup-createconsumer', key);
  group.consumers.set(consumer, db.now());
}

/** Sends a keyspace notification unless the count is 0, and returns the count. */
function notified(db: Keyspace, key: string, count: number, event?: string): number {
  if (count > 0) db.notify(event, key);
  return count;
}

/** A bound of XRANGE: `-`, `+`, an id, or `(` before an id that is not included. */
function bound(text: string, isStart: boolean): StreamId {
  if (text === '-') return FIRST_ID;
  if (text === '+') return LAST_ID;
  const isOpen = text.startsWith('(');
  const id = parseId(isOpen ? text.slice(1) : text, isStart ? 0 : Infinity);
  if (!isOpen) return id;
  if (isStart) return { ms: id.ms, sequence: id.sequence + 1 };
  return id.sequence > 0 ? { ms: id.ms, sequence: id.sequence - 1 } : { ms: id.ms - 1, sequence: Infinity };
}

const range =
  (isReversed: boolean) =>
  ({ args, db }: Call): Reply => {
    const [key, first, last] = [args.next(), args.next(), args.next()];
    const [start, end] = isReversed ? [bound(last, true), bound(first, false)] : [bound(first, true), bound(last, false)];
    const count = args.option('COUNT') === undefined ? Infinity : args.integer();
    args.end();
    const stream = streamOf(db, key);
    if (count <= 0) return db.has(key) ? NO_ARRAY : [];
    return (isReversed ? stream.rangeBackwards(start, end, count) : stream.range(start, end, count)).map(shown);
  };

interface ReadOptions {
  readonly count: number;
  readonly blockMs: number | undefined;
  readonly isAcknowledged: boolean;
  readonly sources: readonly { readonly key: string; readonly id: string }[];
}

function readOptions({ args }: Call, name: string): ReadOptions {
  let [count, blockMs, isAcknowledged]: [number, number | undefined, boolean] = [Infinity, undefined, false];
  for (;;) {
    const option = args.option('COUNT', 'BLOCK', 'NOACK', 'STREAMS');
    if (option === undefined) throw syntaxError();
    if (option === 'STREAMS') break;
    if (option === 'NOACK') isAcknowledged = true;
    else if (option === 'COUNT') count = Math.max(0, args.integer()) || Infinity;
    else blockMs = args.count('ERR timeout is not an integer or out of range');
  }
  if (args.left === 0 || args.left % 2 === 1) {
    const hint = "for each stream key an ID or '$' must be specified.";
    throw new ReplyError(`ERR Unbalanced ${name} list of streams: ${hint}`);
  }
  const keys = args.take(args.left / 2);
  return { count, blockMs, isAcknowledged, sources: keys.map((key) => ({ key, id: args.next() })) };
}

type Found = readonly (readonly [string, readonly Reply[]])[];
const named = (found: Found): Reply | undefined => (found.length === 0 ? undefined : { kind: 'named', entries: found });

function answerOrWait(call: Call, { blockMs, sources }: ReadOptions, attempt: () => Reply | undefined): Reply | typeof WAITING {
  if (blockMs === undefined) return attempt() ?? NO_ARRAY;
  return call.waitFor(
    sources.map(({ key }) => key),
    blockMs,
    attempt,
  );
}

function read(call: Call): Reply | typeof WAITING {
  const options = readOptions(call, 'XREAD');
  const { db } = call;
  const sources = options.sources.map(({ key, id }) => ({ key, after: id === '$' ? streamOf(db, key).lastId : parseId(id) }));
  return answerOrWait(call, options, () =>
    named(
      sources.flatMap(({ key, after }) => {
        const entries = streamOf(db, key).after(after, options.count);
        return entries.length === 0 ? [] : [[key, entries.map(shown)] as const];
      }),
    ),
  );
}

const NO_KEY =
  'ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.';

/** Has errors of its own. */
const IN_XGROUP = 'in XGROUP';

function groupOf(db: Keyspace, key: string, name: string, during = ''): { readonly stream: Stream; readonly group: Group } {
  const stream = db.get(key, STREAM);
  if (stream === undefined && during === IN_XGROUP) throw new ReplyError(NO_KEY);
  const group = stream?.groups.get(name);
  if (stream !== undefined && group !== undefined) return { stream, group };
  if (during === IN_XGROUP) throw new ReplyError(`NOGROUP No such consumer group '${name}' for key name '${key}'`);
  throw new ReplyError(`NOGROUP No such key '${key}' or consumer group '${name}'${during}`);
}

function readGroup(call: Call): Reply | typeof WAITING {
  const { args, db } = call;
  if (args.option('GROUP') === undefined) throw syntaxError();
  const [name, consumer] = [args.next(), args.next()];
  const options = readOptions(call, 'XREADGROUP');
  const { count, isAcknowledged, sources } = options;
  const attempt = (): Reply | undefined =>
    named(
      sources.flatMap(({ key, id }): Found => {
        const { stream, group } = groupOf(db, key, name, ' in XREADGROUP with GROUP option');
        if (id !== '>') {
          seen(db, key, group, consumer);
          const own = pendingOf(group, consumer).filter((one) => compareIds(one.id, parseId(id)) > 0);
          return [[key, own.slice(0, count).map((one) => shownOrDeleted(stream, one.id))]];
        }
        const entries = stream.after(group.lastId, count);
        if (entries.length === 0) return [];
        seen(db, key, group, consumer);
        for (const entry of entries) {
          group.lastId = entry.id;
          if (!isAcknowledged) group.pending.set(formatId(entry.id), { id: entry.id, consumer, deliveredAt: db.now(), deliveries: 1 });
        }
        return [[key, entries.map(shown)]];
      }),
    );
  return answerOrWait(call, options, attempt);
}

const shownOrDeleted = (stream: Stream, id: StreamId): Reply => {
  const entry = stream.find(id);
  return entry === undefined ? [formatId(id), NO_ARRAY] : shown(entry);
};

/** What a group has delivered and nobody has acknowledged, in the order of ids. */
const pendingOf = (group: Group, consumer?: string): readonly Pending[] =>
  [...group.pending.values()].filter((one) => consumer === undefined || one.consumer === consumer).sort((a, b) => compareIds(a.id, b.id));

function pending({ args, db }: Call): Reply {
  const { group } = groupOf(db, args.next(), args.next());
  const all = pendingOf(group);
  if (args.left === 0) {
    const [first, last] = [all[0], all.at(-1)];
    if (first === undefined || last === undefined) return [0, null, null, NO_ARRAY];
    const consumers = [...new Set(all.map(({ consumer }) => consumer))].sort();
    const counts = consumers.map((consumer) => [consumer, String(pendingOf(group, consumer).length)]);
    return [all.length, formatId(first.id), formatId(last.id), counts];
  }
  const idle = args.option('IDLE') === undefined ? 0 : args.integer();
  const [start, end, count] = [bound(args.next(), true), bound(args.next(), false), args.integer()];
  const consumer = args.left > 0 ? args.next() : undefined;
  return pendingOf(group, consumer)
    .filter(({ id, deliveredAt }) => compareIds(id, start) >= 0 && compareIds(id, end) <= 0 && db.now() - deliveredAt >= idle)
    .slice(0, Math.max(0, count))
    .map((one) => [formatId(one.id), one.consumer, db.now() - one.deliveredAt, one.deliveries]);
}

/** Gives a pending entry to another consumer. */
function claim(one: Pending, consumer: string, now: number, isCounted: boolean): void {
  one.consumer = consumer;
  one.deliveredAt = now;
  if (isCounted) one.deliveries++;
}

function claimIds({ args, db }: Call): Reply {
  const key = args.next();
  const { stream, group } = groupOf(db, key, args.next());
  const consumer = args.next();
  const idle = args.integer();
  const ids: StreamId[] = [];
  let [hasOnlyIds, isForced, idleMs, deliveries]: [boolean, boolean, number, number | undefined] = [false, false, 0, undefined];
  while (args.left > 0) {
    const option = args.option('JUSTID', 'FORCE', 'IDLE', 'TIME', 'RETRYCOUNT', 'LASTID');
    if (option === undefined) ids.push(parseId(args.next()));
    else if (option === 'JUSTID') hasOnlyIds = true;
    else if (option === 'FORCE') isForced = true;
    else if (option === 'IDLE') idleMs = args.integer();
    else if (option === 'TIME') idleMs = db.now() - args.integer();
    else if (option === 'RETRYCOUNT') deliveries = args.integer();
    else args.next();
  }
  return ids.flatMap((id): Reply[] => {
    const text = formatId(id);
    const entry = stream.find(id);
    if (entry === undefined) {
      group.pending.delete(text);
      return [];
    }
    if (isForced && !group.pending.has(text)) group.pending.set(text, { id, consumer, deliveredAt: 0, deliveries: 0 });
    const one = group.pending.get(text);
    if (one === undefined || db.now() - one.deliveredAt < idle) return [];
    seen(db, key, group, consumer);
    claim(one, consumer, db.now(), !hasOnlyIds);
    one.deliveredAt -= idleMs;
    one.deliveries = deliveries ?? one.deliveries;
    return [hasOnlyIds ? text : shown(entry)];
  });
}

function claimIdle({ args, db }: Call): Reply {
  const key = args.next();
  const { stream, group } = groupOf(db, key, args.next());
  const consumer = args.next();
  const idle = args.integer();
  const start = bound(args.next(), true);
  const count = args.option('COUNT') === undefined ? 100 : args.integer();
  const hasOnlyIds = args.option('JUSTID') !== undefined;
  args.end();
  const due = pendingOf(group).filter(({ id, deliveredAt }) => compareIds(id, start) >= 0 && db.now() - deliveredAt >= idle);
  const [claimed, deleted]: [Reply[], Reply[]] = [[], []];
  for (const one of due.slice(0, count)) {
    const entry = stream.find(one.id);
    if (entry === undefined) {
      group.pending.delete(formatId(one.id));
      deleted.push(formatId(one.id));
    } else {
      seen(db, key, group, consumer);
      claim(one, consumer, db.now(), !hasOnlyIds);
      claimed.push(hasOnlyIds ? formatId(one.id) : shown(entry));
    }
  }
  const next = due[count];
  return [next === undefined ? '0-0' : formatId(next.id), claimed, deleted];
}

const groups = container({
  CREATE: command(-5, ({ args, db }) => {
    const [key, name, id] = [args.next(), args.next(), args.next()];
    const mayCreate = args.option('MKSTREAM') !== undefined;
    if (!mayCreate && db.get(key, STREAM) === undefined) throw new ReplyError(NO_KEY);
    return db.edit(key, STREAM, (stream) => {
      if (stream.groups.has(name)) throw new ReplyError('BUSYGROUP Consumer Group name already exists');
      stream.groups.set(name, { lastId: id === '$' ? stream.lastId : parseId(id), pending: new Map(), consumers: new Map() });
      return OK;
    });
  }),
  SETID: command(-5, ({ args, db }) => {
    const key = args.next();
    const { stream, group } = groupOf(db, key, args.next(), IN_XGROUP);
    const id = args.next();
    group.lastId = id === '$' ? stream.lastId : parseId(id);
    db.notify(undefined, key);
    return OK;
  }),
  DESTROY: command(4, ({ args, db }) => {
    const key = args.next();
    const stream = db.get(key, STREAM);
    if (stream === undefined) throw new ReplyError(NO_KEY);
    return notified(db, key, Number(stream.groups.delete(args.next())));
  }),
  CREATECONSUMER: command(5, ({ args, db }) => {
    const key = args.next();
    const { group } = groupOf(db, key, args.next(), IN_XGROUP);
    const consumer = args.next();
    if (group.consumers.has(consumer)) return 0;
    group.consumers.set(consumer, db.now());
    return notified(db, key, 1);
  }),
  DELCONSUMER: command(5, ({ args, db }) => {
    const key = args.next();
    const { group } = groupOf(db, key, args.next(), IN_XGROUP);
    const consumer = args.next();
    const own = pendingOf(group, consumer);
    for (const { id } of own) group.pending.delete(formatId(id));
    notified(db, key, Number(group.consumers.delete(consumer)));
    return own.length;
  }),
});

const existing = (db: Keyspace, key: string): Stream => {
  const stream = db.get(key, STREAM);
  if (stream === undefined) throw new ReplyError('ERR no such key');
  return stream;
};

const info = container({
  STREAM: command(-3, ({ args, db }) => {
    const stream = existing(db, args.next());
    const [first, last] = [stream.entries[0], stream.entries.at(-1)];
    return {
      kind: 'map',
      entries: [
        ['length', stream.entries.length],
        ['last-generated-id', formatId(stream.lastId)],
        ['groups', stream.groups.size],
        ['first-entry', first === undefined ? null : shown(first)],
        ['last-entry', last === undefined ? null : shown(last)],
      ],
    };
  }),
  GROUPS: command(3, ({ args, db }) =>
    [...existing(db, args.next()).groups].map(([name, group]) => ({
      kind: 'map',
      entries: [
        ['name', name],
        ['consumers', group.consumers.size],
        ['pending', group.pending.size],
        ['last-delivered-id', formatId(group.lastId)],
      ],
    })),
  ),
  CONSUMERS: command(4, ({ args, db }) => {
    const { group } = groupOf(db, args.next(), args.next());
    return [...group.consumers].map(([name, seenAt]) => ({
      kind: 'map',
      entries: [
        ['name', name],
        ['pending', pendingOf(group, name).length],
        ['idle', db.now() - seenAt],
      ],
    }));
  }),
});

export const streams: Commands = {
  XADD: command(-5, add),
  XLEN: command(2, ({ args, db }) => streamOf(db, args.next()).entries.length),
  XRANGE: command(-4, range(false)),
  XREVRANGE: command(-4, range(true)),
  XDEL: command(-3, ({ args, db }) => {
    const key = args.next();
    const ids = args.rest().map((id) => parseId(id));
    return notified(db, key, ids.filter((id) => streamOf(db, key).delete(id)).length);
  }),
  XTRIM: command(-4, (call) => {
    const key = call.args.next();
    const trim = trimOf(call);
    if (trim === undefined) throw syntaxError();
    call.args.end();
    return notified(call.db, key, trim(streamOf(call.db, key)));
  }),
  XREAD: command(-4, read),
  XREADGROUP: command(-7, readGroup),
  XACK: command(-4, ({ args, db }) => {
    const [key, name] = [args.next(), args.next()];
    const ids = args.rest().map((id) => formatId(parseId(id)));
    const group = db.get(key, STREAM)?.groups.get(name);
    return ids.filter((id) => group?.pending.delete(id) === true).length;
  }),
  XPENDING: command(-3, pending),
  XCLAIM: command(-6, claimIds),
  XAUTOCLAIM: command(-6, claimIdle),
  XGROUP: groups,
  XINFO: info,
};
