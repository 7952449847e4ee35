/**
 * Recognizes connections to databases by their first bytes. The first statement of a request waits while the recorder reads the rows on that
 * same connection. So it needs no password, finds the database of each test worker, and sees the rows of a test that will be rolled back.
 */
import { type OnReadOpts, Socket } from 'node:net';
import { type Peer, TOO_LARGE_FILE } from '../journal.js';
import { MongodbSession } from './mongodb.js';
import { PostgresSession } from './postgres.js';
import type { Progress, Recorder } from './recorder.js';
import type { Address, Send, Session, Statement } from './session.js';

const HEAD_BYTES = 5;
/** How clients begin to talk to the servers whose data is not recorded. */
const OPENINGS: readonly (readonly [Peer['maker'], RegExp])[] = [
  ['redis', /^\*\d+\r\n(?:\$|$)/],
  ['smtp', /^(?:EHLO|HELO) /i],
];
const OPENING_BYTES = 16;

type Write = (this: Socket, ...args: unknown[]) => boolean;

const bytesOf = (chunk: unknown): Buffer =>
  ArrayBuffer.isView(chunk) ? Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength) : Buffer.from(String(chunk));

/** While the rows are read, what the app sends on any connection. */
let held: (() => void)[] | undefined;

/** The app gets what the filter returns. A socket with the option `onread`, as postgres.js opens it, has a callback in place of its stream. */
function filterInput(socket: Socket, filter: (chunk: Buffer) => Buffer): void {
  const push = socket.push.bind(socket);
  socket.push = (chunk: Buffer | null) => {
    const passed = chunk && filter(chunk);
    return passed?.length === 0 || push(passed);
  };
  const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === 'kBufferCb');
  const onRead = key && (Reflect.get(socket, key) as OnReadOpts['callback'] | null);
  if (!onRead) return;
  Reflect.set(socket, key, (length: number, buffer: Uint8Array): boolean => {
    const passed = filter(Buffer.from(buffer.subarray(0, length)));
    let wantsMore = true;
    for (let at = 0; at < passed.length; at += buffer.length) wantsMore = onRead.call(socket, passed.copy(buffer, 0, at), buffer);
    return wantsMore;
  });
}

/** Passes the server's messages on to the app, except the replies to the returned function. */
function divertReplies(socket: Socket, session: Session, write: Write): Send {
  let own: { readonly messages: Buffer[]; resolve(messages: readonly Buffer[]): void; reject(error: Error): void } | undefined;
  let input: Buffer = Buffer.alloc(0);
  let parts: Buffer[] = [];
  let missing = 0;
  filterInput(socket, (chunk) => {
    parts.push(chunk);
    missing -= chunk.length;
    if (missing > 0) return Buffer.alloc(0);
    input = Buffer.concat([input, ...parts]);
    parts = [];
    const forApp: Buffer[] = [];
    while (input.length >= HEAD_BYTES) {
      const length = Math.max(HEAD_BYTES, session.lengthOf(input));
      missing = length - input.length;
      if (missing > 0) break;
      const message = input.subarray(0, length);
      input = input.subarray(length);
      const role = own === undefined ? 'for the app' : session.roleOf(message);
      if (role === 'for the app') {
        session.onReceived(message);
        forApp.push(message);
      } else own?.messages.push(message);
      if (role !== 'last') continue;
      own?.resolve(own.messages);
      own = undefined;
    }
    return Buffer.concat(forApp);
  });
  const closed = new Error('the connection was closed');
  socket.once('close', () => own?.reject(closed));
  return (message) =>
    new Promise((resolve, reject) => {
      if (!socket.writable) return reject(closed);
      own = { messages: [], resolve, reject };
      write.call(socket, message);
    });
}

async function readFor(requests: readonly Progress[], session: Session, send: Send, next: Statement): Promise<void> {
  const result = await session.read(send).then(
    (state) => ({ state }),
    (error: Error) => ({ problem: `its rows could not be read: ${error.message}` }),
  );
  const awaitsSettings = session.hidesRows && next === 'preparation';
  for (const progress of requests) Object.assign(progress, awaitsSettings ? { awaitsSettings } : result);
  const waiting = held ?? [];
  held = undefined;
  for (const proceed of waiting) proceed();
}

/** Passes on only whole messages. Their parts come in one turn of the event loop, so none is delayed. */
function joining(session: Session, write: (...args: unknown[]) => boolean): (...args: unknown[]) => boolean {
  let begun: Buffer = Buffer.alloc(0);
  return (chunk, ...rest) => {
    const bytes = Buffer.concat([begun, bytesOf(chunk)]);
    const isPartial = session.isPartial?.(bytes) === true;
    begun = isPartial ? bytes : Buffer.alloc(0);
    if (!isPartial) return write(bytes, ...rest);
    for (const done of rest) if (typeof done === 'function') process.nextTick(done);
    return true;
  };
}

function follow(socket: Socket, session: Session, write: Write, recorder: Recorder): void {
  const send = divertReplies(socket, session, write);
  /** The requests that were in progress when the transaction began. */
  let owners: readonly Progress[] = [];
  const onStatement = (statement: Statement): void => {
    if (!session.isInTransaction) owners = [...recorder.open];
    for (const { databases } of recorder.open) databases.add(`${session.database.maker} ${session.database.name}`);
    const unread = [...recorder.open].filter(({ state, problem }) => (state ?? problem) === undefined);
    if (unread.length === 0 || recorder.has(TOO_LARGE_FILE)) return;
    // A read takes the first snapshot of a transaction, after which its isolation level cannot be set.
    if (statement === 'preparation' && (session.isInTransaction || unread.every(({ awaitsSettings }) => awaitsSettings))) return;
    if (statement === 'first' && session.isInTransaction) {
      for (const progress of unread)
        progress.problem = "it sets the isolation level of the test's transaction and uses data in one query; send them as two";
      return;
    }
    // A read would fix the snapshot of another request's transaction, and make its SET TRANSACTION fail.
    const isTaken = session.isInTransaction && owners.some((owner) => recorder.open.has(owner) && !unread.includes(owner));
    if (session.isIdle && !isTaken) {
      held = [];
      void readFor(unread, session, send, statement);
    } else for (const progress of unread) progress.problem = 'its connection was busy when it began';
  };
  const ownWrite = (...args: unknown[]): boolean => {
    const bytes = bytesOf(args[0]);
    const statement = held === undefined ? session.statementIn(bytes) : undefined;
    if (statement !== undefined) onStatement(statement);
    if (held !== undefined) return held.push(() => ownWrite(...args)) > 0;
    session.onSent(bytes);
    return write.apply(socket, args);
  };
  const end = socket.end.bind(socket) as (...args: unknown[]) => Socket;
  const ownEnd = (...args: unknown[]): Socket => {
    if (held === undefined) return end(...args);
    held.push(() => ownEnd(...args));
    return socket;
  };
  Object.assign(socket, { write: session.isPartial === undefined ? ownWrite : joining(session, ownWrite), end: ownEnd });
}

/** Only a private field of Node has the name that the app has connected to. */
const addressOf = (socket: Socket): Address => ({
  host: (Reflect.get(socket, '_host') as string | null) ?? socket.remoteAddress ?? 'localhost',
  port: socket.remotePort ?? 0,
});

function notePeer(socket: Socket, maker: Peer['maker'], recorder: Recorder): void {
  const note = (): void => {
    // A fake server within the tests writes the same protocol, to a socket that it has accepted.
    if (socket.remotePort !== undefined && !Reflect.get(socket, 'server')) recorder.notePeer({ maker, ...addressOf(socket) });
  };
  if (socket.connecting) socket.once('connect', note);
  else note();
}

export function watchConnections(recorder: Recorder): void {
  const seen = new WeakSet<Socket>();
  const write = Reflect.get(Socket.prototype, 'write') as Write;
  Socket.prototype.write = function (this: Socket, ...args: unknown[]): boolean {
    if (!seen.has(this)) {
      const bytes = bytesOf(args[0]);
      if (!PostgresSession.asksForTls(bytes)) seen.add(this);
      const Kind = [PostgresSession, MongodbSession].find((one) => one.beginsWith(bytes));
      const session: Session | undefined = Kind && new Kind(addressOf(this), recorder, bytes);
      if (session !== undefined) follow(this, session, write, recorder);
      const maker =
        session?.database.maker ?? OPENINGS.find(([, opening]) => opening.test(bytes.toString('latin1', 0, OPENING_BYTES)))?.[0];
      if (maker !== undefined) notePeer(this, maker, recorder);
      if (session?.isPartial !== undefined) return (Reflect.get(this, 'write') as Write).apply(this, args);
    }
    return write.apply(this, args);
  };
}
