/**
 * Follows the user's code across asynchronous calls in a recorded run. Whatever a process does has an origin: the line of the user's code that
 * began it, and the request that it was handling then. Promises, ticks, timers and disk operations pass their origin on.
 *
 * Pools and command queues call back from somebody else's response, which loses the origin. Their callers hold a promise that the package has
 * made, and packages serve them in order. So a write without an origin of its own belongs to the oldest such promise that has written nothing yet.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { promiseHooks } from 'node:v8';
import type { Awaiting } from '../../../src/core/observed.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import type { StepKind } from '../../../src/core/steps.js';
import { type Author, FRAMES_DEEP, PLATFORM, positionOf, USER } from '../../../src/node/call-sites.js';
import { framesBelow, running, unguarded } from '../../../src/sim/guard/gate.js';
import { headOf, topicOfBytes } from '../../../src/sim/injection/step-labels.js';
import { stackHere, userLine } from '../source-lines.js';
import { authorOf, builtLineOf, functionOf, isCarrier, isLogic, lineOfFrame, logicIn } from './package-lines.js';

/** A call into a package makes its first promise within a few frames. The later ones inherit the origin. */
const FRAMES_SHALLOW = 8;
/** Bounds the cost to about two seconds. Later promises only inherit. */
const SHALLOW_STACKS_MAX = 200_000;
/** A line that has led to this many events and writes is in a loop. Only some of the further ones get a look at the stack, and the others inherit. */
const LOOP = { uses: 10_000, lookOneIn: 61 } as const;
/** Helpers for queries are seldom nested deeper. */
const CALLERS_MAX = 3;
/** What Redis clients send on their own when they connect. */
const HANDSHAKE = /^(?:info|client|hello|auth|select)$/i;

/** PostgreSQL clients write a statement as several messages. One that is prepared already begins with Bind, and all end with Sync. */
const [BIND, SYNC, SYNC_BYTES] = [/^B\0/, /^S\0{3}/, 5];
/** postgres.js asks for the types of a statement's parameters with Flush, and sends the rest after the reply. */
const FLUSH = /^H\0{3}/;
/** A MySQL client prepares a statement, and executes it after the reply. */
const PREPARE = /^.{2}\0\0\x16\s*[a-z]/is;
/** What postgres.js asks on its own when it connects, and the bytes within which it does. */
const ARRAY_TYPES = { text: 'select b.oid, b.typarray', bytes: 64 };

export interface Origin {
  readonly node: NodeId;
  readonly line: string | undefined;
  /** Index of the `handle` event. */
  readonly request: number | undefined;
  readonly call?: UserCall | undefined;
  /** The user's lines that have called the function with `line`, innermost first. */
  readonly callers?: readonly string[];
  /** Where the function with `line` begins. */
  readonly inFunction?: string;
}

/** Where and when the user's code ran, as a debugger needs it. */
export interface UserCall {
  /** Of the compiled code. Line and column count from 1. */
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** The number of the kernel's event. */
  readonly turn: number;
}

/** The stack, without drivers and ORMs, where a package's logic made a call. Undefined if the user's code made it. */
export type PackageFrames = readonly NodeJS.CallSite[] | undefined;

/** The latest write to a connection. */
export interface Write {
  readonly connection: string;
  readonly isServer: boolean;
  readonly bytes: Uint8Array;
  readonly origin: Origin | undefined;
  readonly inPackage: PackageFrames;
}

interface Context {
  readonly origin?: Origin | undefined;
  readonly inPackage?: PackageFrames;
  /** In the handlers of a socket: who opened it. What arrives later is mostly for others. */
  readonly opener?: Origin | undefined;
  /** In an event that such a handler has scheduled, as for a write that is held back: its `opener`. */
  readonly deferredBy?: Origin | undefined;
  /** The parser of an HTTP server, while it calls back. */
  readonly parser?: object;
}

interface Promised {
  readonly origin: Origin;
  readonly inPackage: PackageFrames;
  readonly author: Author;
  /** The code that made it. One call may make promises in several places, but only one in each. */
  readonly position: string;
  /** The connection on which it waits behind an earlier call, if that is known. */
  readonly behind: string | undefined;
}

const NONE: Context = {};

const isAtEntry = (frame: NodeJS.CallSite): boolean =>
  frame.getLineNumber() === frame.getEnclosingLineNumber() && frame.getColumnNumber() === frame.getEnclosingColumnNumber();

/** An ORM may make its first promise far below its caller. */
function endsInCarrier(frames: readonly NodeJS.CallSite[]): boolean {
  const last = frames[FRAMES_SHALLOW - 1];
  return last !== undefined && !last.isAsync() && !frames.some(isLogic) && frames.some(isCarrier);
}

export class CallOrigins {
  lastWrite: Write | undefined;
  /** By the index of its `send` event, and of the events that its arrival has caused at once. */
  readonly sent = new Map<number, Write>();
  readonly #contexts = new WeakMap<object, Context>();
  readonly #outer: Context[] = [];
  /** Pending promises that packages have made and have written nothing for, oldest first. */
  readonly #promised = new Map<object, Promised>();
  readonly #lines = new Map<string, readonly string[]>();
  /** How many events and writes each line has led to. */
  readonly #uses = new Map<string, number>();
  /** Who opened each connection. */
  readonly #openers = new Map<string, Origin | undefined>();
  /** By connection: the write of a statement whose rest is still to come. */
  readonly #unfinished = new Map<string, Write>();
  /** By connection and direction: writes that are held back, oldest first. */
  readonly #delayed = new Map<string, Write[]>();
  /** Pending reactions that the user's code has made, by `await` or `then`. */
  readonly #awaited = new Map<object, Awaiting>();
  /** Called whenever the user's code is seen to run at another line. */
  onCall: ((origin: Origin) => void) | undefined;
  now: Micros = 0;
  turn = 0;
  #context = NONE;
  /** The call that was last written in this turn. */
  #written: { readonly connection: string; readonly call: Promised } | undefined;
  #shallowStacks = 0;
  #stop: (() => void) | undefined;

  get isParsingHttp(): boolean {
    return this.#context.parser !== undefined;
  }

  /** Without a look at the stack. */
  get origin(): Origin | undefined {
    return this.#context.origin;
  }

  /** As of the latest look at the stack, such as `here`. */
  get inPackage(): PackageFrames {
    return this.#context.inPackage;
  }

  begin(): void {
    const leave = (): void => void (this.#context = this.#outer.pop() ?? NONE);
    const created = (resource: object, kind: string): void => {
      const isLooking = running() !== undefined && this.#shallowStacks++ < SHALLOW_STACKS_MAX;
      const near = isLooking ? framesBelow(created, FRAMES_SHALLOW) : [];
      this.#created(resource, kind, endsInCarrier(near) ? framesBelow(created, FRAMES_DEEP) : near);
    };
    // Async hooks would give promises visible properties, and so change what a program prints.
    const stopPromises = promiseHooks.createHook({
      init: (promise, parent) => created(promise, parent === undefined ? 'new promise' : 'reaction'),
      before: (promise) => {
        this.#awaited.delete(promise);
        this.#enter(promise);
      },
      after: leave,
      settled: (promise) => {
        this.#promised.delete(promise);
        this.#awaited.delete(promise);
      },
    }) as () => void;
    const callbacks = {
      init: (_id: number, kind: string, _trigger: number, resource: object) => (kind === 'PROMISE' ? undefined : created(resource, kind)),
      before: () => this.#enter(executionAsyncResource()),
      after: leave,
      trackPromises: false,
    };
    const hook = createHook(callbacks);
    hook.enable();
    this.#stop = () => {
      hook.disable();
      stopPromises();
    };
  }

  end(): void {
    this.#stop?.();
  }

  scheduled(event: object): void {
    this.#contexts.set(event, {
      origin: this.#inLoop() ?? this.here(),
      inPackage: this.inPackage,
      deferredBy: this.#context.opener ?? this.#context.deferredBy,
    });
  }

  runs(event: { readonly at: Micros }): void {
    this.now = Math.max(this.now, event.at);
    this.turn++;
    this.#context = this.#contexts.get(event) ?? NONE;
    this.lastWrite = undefined;
    this.#written = undefined;
  }

  /** What the process does from here on belongs to this request. */
  handles(node: NodeId, request: number): void {
    const { parser } = this.#context;
    this.#context = { origin: { node, line: undefined, request }, ...(parser && { parser }) };
    // The body may arrive later.
    if (parser !== undefined) this.#contexts.set(parser, this.#context);
  }

  /** Its caller leaves the queue now. Otherwise the write of the next caller, which overtakes it, would be taken for its own. */
  delays(connection: string, isServer: boolean, bytes: Uint8Array): void {
    const key = `${connection} ${isServer}`;
    this.#delayed.set(key, [...(this.#delayed.get(key) ?? []), this.#attribute(connection, isServer, bytes)]);
  }

  writes(connection: string, isServer: boolean, bytes: Uint8Array): void {
    const key = `${connection} ${isServer}`;
    const delayed = this.#delayed.get(key)?.shift();
    if (delayed?.bytes === bytes) return void (this.lastWrite = delayed);
    // What is left belongs to a process that has died.
    this.#delayed.delete(key);
    this.#attribute(connection, isServer, bytes);
  }

  #attribute(connection: string, isServer: boolean, bytes: Uint8Array): Write {
    const unfinished = isServer ? undefined : this.#unfinished.get(connection);
    const isUnrelated = unfinished !== undefined && PREPARE.test(headOf(unfinished.bytes)) && topicOfBytes(bytes) !== 'execute';
    const begun = isUnrelated ? undefined : unfinished;
    this.lastWrite = begun === undefined ? this.#writeOf(connection, isServer, bytes) : { ...begun, bytes };
    if (isServer) return this.lastWrite;
    if (FLUSH.test(headOf(bytes.subarray(-SYNC_BYTES))) || PREPARE.test(headOf(bytes))) this.#unfinished.set(connection, this.lastWrite);
    else this.#unfinished.delete(connection);
    return this.lastWrite;
  }

  #writeOf(connection: string, isServer: boolean, bytes: Uint8Array): Write {
    const topic = isServer ? '' : topicOfBytes(bytes);
    const last = this.lastWrite;
    if (topic === '' && last?.connection === connection && !SYNC.test(headOf(last.bytes.subarray(-SYNC_BYTES)))) {
      return { ...last, bytes };
    }
    const looping = this.#openers.has(connection) ? this.#inLoop() : undefined;
    if (looping !== undefined) return { connection, isServer, bytes, origin: looping, inPackage: this.inPackage };
    const frames = framesBelow(this.#attribute, FRAMES_DEEP);
    const inherited = this.#context.origin;
    const own = this.#originOf(frames);
    const isFirst = !this.#openers.has(connection);
    if (isFirst) this.#openers.set(connection, this.#context.opener ?? own);
    const opener = this.#openers.get(connection);
    const isHandshake = headOf(bytes, 1) === '*' && HANDSHAKE.test(topic);
    // The promise of connecting waits for no write of its own.
    if (isHandshake) for (const [promise, { origin }] of this.#promised) if (origin === opener) this.#promised.delete(promise);
    const isCall =
      topic === '' ? !isServer && BIND.test(headOf(bytes)) : !isHandshake && !headOf(bytes, ARRAY_TYPES.bytes).includes(ARRAY_TYPES.text);
    const queued = isCall ? this.#takeFromQueue(connection, [own, inherited], frames) : undefined;
    if (queued !== undefined) this.#written = { connection, call: queued };
    const other = queued?.origin === inherited ? undefined : queued?.origin;
    const origin = other ?? own ?? (isFirst ? opener : undefined);
    const inPackage = origin === own ? this.inPackage : queued?.inPackage;
    return { connection, isServer, bytes, origin, inPackage };
  }

  sourceOfStep(kind: StepKind, cause: number): string | undefined {
    if (kind === 'receive') return undefined;
    if (kind === 'statement') return this.sent.get(cause)?.origin?.line;
    if (kind === 'timer') return this.#context.origin?.line;
    return (kind === 'send' && this.lastWrite !== undefined ? this.lastWrite.origin : this.here())?.line;
  }

  /** Where the user's code waits now, oldest first. */
  awaiting(): readonly Awaiting[] {
    return [...this.#awaited.values()];
  }

  /** The process of this host has ended. */
  forget(node: NodeId): void {
    for (const [promise, one] of this.#awaited) if (one.node === node) this.#awaited.delete(promise);
    for (const [promise, { origin }] of this.#promised) if (origin.node === node) this.#promised.delete(promise);
  }

  /** The origin of what the running process does now. */
  here(): Origin | undefined {
    return this.#originOf(framesBelow(CallOrigins.prototype.here, FRAMES_DEEP));
  }

  /** The inherited origin, if it saves a look at the stack. See `LOOP`. */
  #inLoop(): Origin | undefined {
    const { origin } = this.#context;
    if (origin?.line === undefined || origin.node !== running()?.node) return undefined;
    const count = (this.#uses.get(origin.line) ?? 0) + 1;
    this.#uses.set(origin.line, count);
    return count > LOOP.uses && count % LOOP.lookOneIn !== 0 ? origin : undefined;
  }

  #enter(resource: object): void {
    this.#outer.push(this.#context);
    this.#context = this.#contexts.get(resource) ?? NONE;
  }

  #created(resource: object, kind: string, frames: readonly NodeJS.CallSite[]): void {
    if (kind === 'HTTPINCOMINGMESSAGE') return void this.#contexts.set(resource, { parser: resource });
    const origin = this.#originOf(frames);
    if (origin === undefined) return;
    const { inPackage } = this;
    this.#contexts.set(resource, kind === 'SimulatedSocket' ? { opener: origin } : { origin, inPackage });
    const maker = frames.find((frame) => authorOf(frame) !== PLATFORM);
    if (maker === undefined) return;
    const { node, line, request } = origin;
    const author = authorOf(maker);
    if (kind === 'new promise' && author !== USER) {
      const position = positionOf(maker);
      // As the second of `Promise.all([client.query(a), client.query(b)])` does.
      const isBehind = this.#written?.call.position === position && this.#written.call.origin.request === request;
      this.#promised.set(resource, { origin, inPackage, author, position, behind: isBehind ? this.#written?.connection : undefined });
    }
    // Below the hook are only frames of V8's own functions, such as `then`, which have no file.
    const isDirect = frames.slice(1).find((frame) => Boolean(frame.getFileName())) === maker;
    if (kind === 'reaction' && author === USER && isDirect && line !== undefined)
      this.#awaited.set(resource, { node, source: line, sinceMicros: this.now, within: request });
  }

  /** The innermost line of the user on the stack stays the origin for the rest of the callback. */
  #originOf(frames: readonly NodeJS.CallSite[]): Origin | undefined {
    const node = running()?.node;
    if (node === undefined) return undefined;
    this.#followPackage(node, frames);
    const inherited = this.#context.origin?.node === node ? this.#context.origin : undefined;
    const [frame, ...outer] = frames.filter((one) => authorOf(one) === USER).slice(0, 1 + CALLERS_MAX);
    const [line, ...callers] = frame === undefined ? [] : this.#linesOf(frame, outer);
    if (frame === undefined || line === undefined) return inherited;
    const inFunction = functionOf(frame);
    // A function that has returned the promise of its call is not among those that await it.
    const isFurtherOut = frame.isAsync() && inherited?.inFunction !== undefined && inherited.inFunction !== inFunction;
    if (isFurtherOut && this.#shallowStacks < SHALLOW_STACKS_MAX) return inherited;
    // Several lines may call one helper in a turn. A deep stack is cut off before the caller.
    const isSameCall = inherited?.call?.turn === this.turn && callers.every((caller, at) => caller === (inherited.callers?.[at] ?? caller));
    if (line === inherited?.line && (frame.isAsync() || isSameCall)) return inherited;
    const call = {
      file: frame.getFileName() ?? '',
      line: frame.getLineNumber() ?? 1,
      // An async function makes its promise at its own position. A breakpoint there would be on the statement that defines it.
      column: (frame.getColumnNumber() ?? 1) + (isAtEntry(frame) ? 1 : 0),
      turn: this.turn,
    };
    const origin: Origin = { node, line, callers, inFunction, request: inherited?.request, call: frame.isAsync() ? inherited?.call : call };
    this.onCall?.(origin);
    this.#context = { ...this.#context, origin };
    return origin;
  }

  #followPackage(node: NodeId, frames: readonly NodeJS.CallSite[]): void {
    const innermost = frames.find(isLogic);
    if (innermost === undefined || (innermost.isAsync() && this.#shallowStacks < SHALLOW_STACKS_MAX)) return;
    if (authorOf(innermost) === USER) {
      if (this.inPackage !== undefined) this.#context = { ...this.#context, inPackage: undefined };
      return;
    }
    const callsCarrier = frames.slice(0, frames.indexOf(innermost)).some(isCarrier);
    const stack = callsCarrier && frames.length === FRAMES_SHALLOW ? framesBelow(framesBelow, FRAMES_DEEP) : frames;
    // Background work of a package has neither a request nor a line of the user.
    const origin = this.#context.origin ?? (callsCarrier ? { node, line: undefined, request: undefined } : undefined);
    this.#context = { ...this.#context, origin, inPackage: logicIn(stack, this.inPackage) };
  }

  /** Only a formatted stack has the positions of every kind of source map. */
  #linesOf(frame: NodeJS.CallSite, outer: readonly NodeJS.CallSite[]): readonly string[] {
    const built = builtLineOf(frame);
    // A formatted stack also has the bundler's code as lines of the user.
    if (built !== undefined) return [built, ...outer.map((one) => builtLineOf(one) ?? lineOfFrame(one))];
    const position = [frame, ...outer].map(positionOf).join(' ');
    const lines =
      this.#lines.get(position) ??
      unguarded(() =>
        stackHere(2 * FRAMES_DEEP)
          .split('\n')
          .flatMap((one) => userLine(one) ?? [])
          .slice(0, 1 + outer.length),
      );
    this.#lines.set(position, lines);
    return lines;
  }

  /** The call that a write serves: the one that is running, the one that opened the connection, or else the oldest that waits for no other. */
  #takeFromQueue(connection: string, own: readonly (Origin | undefined)[], frames: readonly NodeJS.CallSite[]): Promised | undefined {
    const authors = new Set(frames.map(authorOf));
    const node = running()?.node;
    const queued = [...this.#promised.values()].filter(({ origin, author }) => origin.node === node && authors.has(author));
    const origins = queued.map(({ origin }) => origin);
    const { opener, deferredBy } = this.#context;
    // A pool hands its call to a new client, which sends it later, with no frame of the pool on the stack.
    const waiting = [...this.#promised.values()].find(({ origin }) => origin.node === node && origin === (opener ?? deferredBy))?.origin;
    const elsewhere = queued.flatMap(({ origin, behind = connection }) => (behind === connection ? [] : [origin]));
    const oldest = origins.find((origin) => !elsewhere.includes(origin));
    const next = queued.find(({ behind }) => behind === connection)?.origin;
    const taken =
      [...own, next, opener ?? deferredBy].find((origin) => origin !== undefined && origins.includes(origin)) ?? oldest ?? waiting;
    const isTaken = ({ origin }: Promised): boolean => origin === taken;
    const call = queued.find(isTaken) ?? [...this.#promised.values()].findLast(isTaken);
    const positions = new Set<string>();
    for (const [promise, { origin, position }] of this.#promised) {
      if (origin !== taken || positions.has(position)) continue;
      positions.add(position);
      this.#promised.delete(promise);
    }
    return call;
  }
}
