/** Reads what the app writes to a connection, to find where each statement, command or call begins. */
import { RollingHash } from '../core/trace.js';
import { Fields, MessageReader } from '../servers/postgres/messages.js';
import { CommandReader } from '../servers/redis/command-reader.js';
import { decoded } from './bodies.js';
import { END_OF_MAIL, mailsIn, SMTP_GREETING } from './mail.js';
import type { Message } from './plan.js';
import { patternOf } from './sources.js';

export type Begun = Omit<Message, 'occurrence' | 'atMs'>;
/** Returns the messages that begin in these bytes. @param hasRead whether the peer has sent something since the last write */
export type Reader = (bytes: Buffer, hasRead: boolean) => readonly Begun[];

const SIGNATURE_LENGTH = 60;
const SQL_LITERAL = /'(?:[^']|'')*'|(?<!\$)\b\d+(?:\.\d+)?\b|\/\*[\s\S]*?\*\//g;
const SQL_WRITE = /\b(?:insert\s+into|delete\s+from|merge\s+into|truncate|(?<!\b(?:for|key)\s)update)\s|^\s*(?:call|copy)\b/i;
const SQL_PREPARATION = /^\s*(?:$|(?:set|show|begin|start|deallocate|discard|listen|savepoint)\b[^;]*;?\s*$)|\bpg_type\b/i;
export const SQL_ENDS_TRANSACTION = /^\s*(?:commit|end|rollback)\b/i;
const REDIS_PREPARATION = /^(?:hello|info|client|auth|select|ping|p?subscribe|script|quit|config)$/;
const REDIS_READ =
  /^(?:[mh]?get|hgetall|hmget|h?exists|p?ttl|type|keys|[hsz]?scan|[hlx]len|strlen|[lxz](?:rev)?range\w*|lindex|smembers|sm?ismember|[sz](?:inter|union|diff)|pfcount|xread|hkeys|hvals|z(?:rev)?rank|[sz]card|zscore|zcount|(?:un)?watch|multi)$/;
const REDIS_ONLY_KEYS = /^(?:mget|del|unlink|exists|watch|rename\w*|b?rpoplpush|s(?:inter|union|diff)(?:store)?|pf(?:count|merge))$/;
const REDIS_TWO_KEYS = /^(?:b?lmove|smove|copy|zrangestore)$/;
const HTTP_HEAD = /^([A-Z]{3,7}) (\S+) HTTP\/1\.[01]\r\n/;
/** The method of a call that is a mail. */
const SMTP = 'SMTP';

function statement(peer: string, sql: string): Begun {
  const bare = sql.replace(SQL_LITERAL, '?').replace(/\s+/g, ' ').trim();
  const text = sql
    .replace(/\/\*[\s\S]*?\*\//g, '')
    .replace(/\s+/g, ' ')
    .trim();
  const hash = new RollingHash();
  hash.value(bare);
  const signature = bare.length <= SIGNATURE_LENGTH ? bare : `${bare.slice(0, SIGNATURE_LENGTH)} ${hash.digest()}`;
  return { protocol: 'sql', peer, text, signature, keys: [], isWrite: SQL_WRITE.test(bare), isStep: !SQL_PREPARATION.test(bare) };
}

/** A statement begins with Parse or Bind, because a query takes its snapshot before Execute. */
function sqlReader(peer: string): Reader {
  const reader = new MessageReader('client');
  const prepared = new Map<string, string>();
  let unbound: string | undefined;
  return (bytes) =>
    [...reader.read(bytes)].flatMap((message) => {
      const fields = new Fields(message);
      if (message.type === 'Q') return [statement(peer, fields.string())];
      if (message.type !== 'P' && message.type !== 'B') return [];
      const [first, second] = [fields.string(), fields.string()];
      if (message.type === 'P') prepared.set(first, second);
      const sql = message.type === 'P' ? second : (prepared.get(second) ?? `execute ${second}`);
      const isKnown = message.type === 'B' && unbound === sql;
      unbound = message.type === 'P' ? sql : undefined;
      return isKnown ? [] : [statement(peer, sql)];
    });
}

function keysOf(command: string, args: readonly string[]): readonly string[] {
  const counted = (at: number): readonly string[] => args.slice(at + 1, at + 1 + Number(args[at]));
  if (command.startsWith('eval')) return counted(1);
  if (command.startsWith('mset')) return args.filter((_, at) => at % 2 === 0);
  if (/^z(?:inter|union|diff)store$/.test(command)) return [...args.slice(0, 1), ...counted(1)];
  if (/^z(?:inter|union|diff)$/.test(command)) return counted(0);
  if (command.startsWith('xread')) {
    const streamsAndIds = args.slice(args.findIndex((one) => one.toLowerCase() === 'streams') + 1);
    return streamsAndIds.slice(0, streamsAndIds.length / 2);
  }
  return REDIS_ONLY_KEYS.test(command) ? args : args.slice(0, REDIS_TWO_KEYS.test(command) ? 2 : 1);
}

function redisReader(peer: string): Reader {
  const reader = new CommandReader();
  return (bytes) =>
    [...reader.read(bytes)].map(([name = '', ...args]): Begun => {
      const command = name.toLowerCase();
      const isStep = !REDIS_PREPARATION.test(command);
      const keys = isStep ? keysOf(command, args).map((key) => Buffer.from(key, 'latin1').toString()) : [];
      // A client sends a script once, and then its hash.
      const signature = [command.replace(/^evalsha/, 'eval'), ...keys.map(patternOf)].join(' ');
      return { protocol: 'redis', peer, text: signature, signature, keys, isWrite: isStep && !REDIS_READ.test(command), isStep };
    });
}

const callOf = (peer: string, text: string, isWrite: boolean): Begun => ({
  protocol: 'call',
  peer,
  text,
  signature: text,
  keys: [],
  isWrite,
  isStep: true,
});

function httpReader(peer: string): Reader {
  return (bytes) => {
    const [, method, path = ''] = HTTP_HEAD.exec(bytes.toString('latin1', 0, bytes.indexOf('\n') + 1)) ?? [];
    return method === undefined ? [] : [callOf(peer, `${method} ${peer}${patternOf(path.split('?')[0] ?? '')}`, !isReadMethod(method))];
  };
}

/** A mail has no effect before its last write, so that is its step. */
function smtpReader(peer: string): Reader {
  let before = '';
  return (bytes) => {
    const text = before + bytes.toString('latin1');
    before = text.slice(1 - END_OF_MAIL.length);
    return text.includes(END_OF_MAIL) ? [callOf(peer, `${SMTP} ${peer}`, true)] : [];
  };
}

/** In an unknown protocol, a message begins with the first write, and with each one after the peer has sent something. */
function unknownReader(peer: string): Reader {
  let isFirst = true;
  return (_bytes, hasRead) => {
    const begins = isFirst || hasRead;
    isFirst = false;
    return begins ? [{ ...callOf(peer, `data to ${peer}`, true), protocol: 'other' }] : [];
  };
}

/** The first write shows the protocol. */
function otherReader(peer: string): Reader {
  const readerFor = (start: string): Reader =>
    (HTTP_HEAD.test(start) ? httpReader : SMTP_GREETING.test(start) ? smtpReader : unknownReader)(peer);
  let read: Reader | undefined;
  return (bytes, hasRead) => (read ??= readerFor(bytes.toString('latin1')))(bytes, hasRead);
}

export const isReadMethod = (method: string): boolean => /^(?:GET|HEAD|OPTIONS)$/i.test(method);

export const READERS = { sql: sqlReader, redis: redisReader, other: otherReader } as const;

export interface Call {
  readonly method: string;
  readonly path: string;
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
}

/** The body and the offset after it. Undefined if it is not complete. */
function chunkedBody(text: string, from: number): readonly [body: string, end: number] | undefined {
  for (let [at, body] = [from, '']; ; ) {
    const start = text.indexOf('\r\n', at) + 2;
    const length = Number.parseInt(text.slice(at, start), 16);
    if (!(length >= 0) || start + length + 2 > text.length) return undefined;
    body += text.slice(start, start + length);
    at = start + length + 2;
    if (length === 0) return [body, at];
  }
}

/** The complete HTTP requests and mails among the bytes of a connection. The Message-ID of a mail serves as its idempotency key. */
export function* callsIn(bytes: Buffer): Generator<Call> {
  for (const { messageId, ...body } of mailsIn(bytes))
    yield { method: SMTP, path: '', headers: new Map([['idempotency-key', messageId]]), body: JSON.stringify(body) };
  for (let text = bytes.toString('latin1'); ; ) {
    const [, method, path = ''] = HTTP_HEAD.exec(text) ?? [];
    const headEnd = text.indexOf('\r\n\r\n');
    if (method === undefined || headEnd === -1) return;
    const lines = text.slice(0, headEnd).split('\r\n').slice(1);
    const headers = new Map(
      lines.map((line) => [line.slice(0, line.indexOf(':')).toLowerCase(), line.slice(line.indexOf(':') + 1).trim()]),
    );
    const [start, length] = [headEnd + 4, Number(headers.get('content-length') ?? 0)];
    const found = headers.has('transfer-encoding')
      ? chunkedBody(text, start)
      : ([text.slice(start, start + length), start + length] as const);
    if (found === undefined || found[1] > text.length) return;
    yield { method, path, headers, body: decoded(Buffer.from(found[0], 'latin1'), headers.get('content-encoding')) };
    text = text.slice(found[1]);
  }
}
