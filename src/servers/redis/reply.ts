/** Answers of the server, and how RESP2 and RESP3 write them. Strings hold one byte a character. */

/** `map` is a flat list in RESP2. `pairs` are flat there and lists of two in RESP3. `named` are lists of two there and a map in RESP3. */
type EntriesKind = 'map' | 'pairs' | 'named';

export type Reply =
  | null
  | string
  | number
  | bigint
  | readonly Reply[]
  | ReplyError
  | { readonly status: string }
  | { readonly double: number }
  | { readonly members: readonly Reply[] }
  | { readonly push: readonly Reply[] }
  | { readonly kind: EntriesKind; readonly entries: readonly (readonly [Reply, Reply])[] }
  | typeof NO_ARRAY;

/** An error that the client gets. Its message begins with a code such as `ERR`. */
export class ReplyError extends Error {
  override readonly name = 'ReplyError';
}

export const OK = { status: 'OK' } as const;
/** What a pop gives up with. RESP2 has another null for it. */
export const NO_ARRAY = { absent: 'array' } as const;

export type Protocol = 2 | 3;

/** With the fewest digits, as Redis 8 does. Redis 7.0 writes 1.1 as 1.1000000000000001. */
export const formatDouble = (value: number): string => {
  if (Number.isFinite(value)) return Object.is(value, -0) ? '-0' : String(value);
  return value > 0 ? 'inf' : '-inf';
};

/** Narrows readonly lists too, unlike `Array.isArray`. */
export const isList = (reply: object): reply is readonly Reply[] => Array.isArray(reply);

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

const list = (sign: string, items: readonly Reply[], protocol: Protocol): string => {
  let text = `${sign}${items.length}\r\n`;
  for (const item of items) text += encode(item, protocol);
  return text;
};

const entriesOf = (kind: EntriesKind, entries: readonly (readonly [Reply, Reply])[], protocol: Protocol): string => {
  if (protocol === 2) return list('*', kind === 'named' ? entries : entries.flat(), protocol);
  if (kind === 'pairs') return list('*', entries, protocol);
  return `%${entries.length}\r\n${entries.map(([key, value]) => encode(key, protocol) + encode(value, protocol)).join('')}`;
};

export function encode(reply: Reply, protocol: Protocol): string {
  if (reply === null) return protocol === 2 ? '$-1\r\n' : '_\r\n';
  if (typeof reply === 'string') return bulk(reply);
  if (typeof reply === 'number' || typeof reply === 'bigint') return `:${reply}\r\n`;
  if (reply instanceof ReplyError) return `-${reply.message.replaceAll(/[\r\n]/g, ' ')}\r\n`;
  if (isList(reply)) return list('*', reply, protocol);
  if ('status' in reply) return `+${reply.status}\r\n`;
  if ('double' in reply) return protocol === 2 ? bulk(formatDouble(reply.double)) : `,${formatDouble(reply.double)}\r\n`;
  if ('members' in reply) return list(protocol === 2 ? '*' : '~', reply.members, protocol);
  if ('push' in reply) return list(protocol === 2 ? '*' : '>', reply.push, protocol);
  if ('entries' in reply) return entriesOf(reply.kind, reply.entries, protocol);
  return protocol === 2 ? '*-1\r\n' : '_\r\n';
}

const SHOWN_ITEMS_MAX = 8;

/** A reply for reports, much as redis-cli writes it, on one line. */
export function shownReply(reply: Reply): string {
  if (reply === null) return 'nil';
  if (typeof reply === 'string') return JSON.stringify(Buffer.from(reply, 'latin1').toString());
  if (typeof reply !== 'object') return String(reply);
  if (reply instanceof ReplyError) return `error ${reply.message}`;
  if (isList(reply))
    return `[${reply.slice(0, SHOWN_ITEMS_MAX).map(shownReply).join(', ')}${reply.length > SHOWN_ITEMS_MAX ? ', ...' : ''}]`;
  if ('status' in reply) return reply.status;
  if ('double' in reply) return formatDouble(reply.double);
  if ('members' in reply) return shownReply(reply.members);
  if ('push' in reply) return shownReply(reply.push);
  return 'entries' in reply ? shownReply(reply.entries.flat()) : 'nil';
}

export function isEmptyReply(reply: Reply): boolean {
  if (reply === null || reply === NO_ARRAY) return true;
  if (typeof reply !== 'object') return false;
  if (isList(reply)) return reply.length === 0;
  return 'members' in reply ? reply.members.length === 0 : 'entries' in reply && reply.entries.length === 0;
}
