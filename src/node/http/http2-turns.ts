/**
 * Node's http2 sends its frames from native immediates, which run only in a turn of the real event loop. So after each event of a process with
 * sessions, the kernel lets the real loop turn until a turn has done nothing for them. Async hooks say when native code is about to call into the
 * program, and only from then on is the process current, so that no callback of the test runner is taken for its code.
 */
import { createHook } from 'node:async_hooks';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { excuse } from '../../sim/guard/escapes.js';
import { running, unguarded } from '../../sim/guard/gate.js';
import { keyOf, override } from '../net/internals.js';
import { afterProcess } from '../previous-run.js';
import { type InPlaceDrain, inPlaceDrain } from '../../sim/kernel/drain.js';

const PING_BYTES = 8;

type Acknowledged = (isAcknowledged: boolean, millis: number, ...rest: unknown[]) => void;

interface NativeSession {
  ping(payload: Uint8Array | undefined, callback: Acknowledged): unknown;
  settings(callback: Acknowledged): unknown;
  destroy(code: number, isSocketClosed: boolean): void;
}

/** The native objects of one process. */
class Natives {
  readonly #process: RunningProcess;
  readonly #objects: { readonly kind: string; readonly resource: WeakRef<object> }[] = [];
  #isOver = false;
  /** Makes the process current. Defined while the kernel waits for it. */
  enter: (() => void) | undefined;

  constructor(process: RunningProcess) {
    this.#process = process;
    afterProcess(process, () => this.#free());
    process.turnsRealLoop((enter) => {
      this.enter = enter;
    }, stopWatching);
  }

  add(kind: string, resource: object): void {
    this.#objects.push({ kind, resource: new WeakRef(resource) });
    if (kind !== 'HTTP2SESSION') return;
    excuse(resource);
    this.#useSimulatedTime(resource as NativeSession);
  }

  /** Node measures round trips on the real clock, and sends that clock as the payload of a ping. */
  #useSimulatedTime(session: NativeSession): void {
    const { ambient } = this.#process;
    const { ping, settings } = session;
    const timed = (callback: Acknowledged): Acknowledged => {
      const since = ambient.monotonicMicros();
      return (isAcknowledged, _millis, ...rest) => {
        if (!this.#isOver) callback(isAcknowledged, (ambient.monotonicMicros() - since) / 1_000, ...rest);
      };
    };
    override(session, 'settings', (callback: Acknowledged) => settings.call(session, timed(callback)));
    override(session, 'ping', (payload: Uint8Array | undefined, callback: Acknowledged) => {
      const now = Buffer.alloc(PING_BYTES);
      now.writeBigUInt64LE(BigInt(ambient.monotonicMicros()));
      return ping.call(session, payload ?? now, timed(callback));
    });
  }

  /** A session and its streams keep each other, and the whole program, until they are destroyed. No code of the program may run for that. */
  #free(): void {
    this.#isOver = true;
    for (const [id, owner] of owners) if (owner === this) owners.delete(id);
    const left = this.#objects.splice(0).map(({ kind, resource }) => ({ kind, native: resource.deref() }));
    for (const { native } of left)
      if (native !== undefined) Object.assign(native, { oncomplete: NOTHING, ondone: NOTHING, [keyOf('owner')]: GONE });
    for (const { kind, native } of left.reverse()) {
      if (kind === 'HTTP2STREAM' || kind === 'HTTP2SESSION') (native as NativeSession | undefined)?.destroy(0, true);
    }
  }
}

const NOTHING = (): void => undefined;
/** Node's callbacks leave a destroyed owner alone. */
const GONE = { destroyed: true };

const natives = new Attached<object, Natives>();
/** By async id, for the current run. */
const owners = new Map<number, Natives>();

/** Defined while native code parses what has arrived. `depth` counts its calls into JavaScript that are running. */
let reading: { depth: number; readonly drain: InPlaceDrain | undefined } | undefined;

/**
 * Node runs ticks and microtasks after each frame that it reports, so a program sees `response` before the stream ends. It leaves that out if the
 * bytes come from JavaScript, as they do here.
 */
export function withTicksBetweenFrames(read: () => void): void {
  reading = { depth: 0, drain: inPlaceDrain() };
  try {
    read();
  } finally {
    reading = undefined;
  }
}

const hook = createHook({
  init(id: number, kind: string, _trigger: number, resource: object) {
    if (!(kind.startsWith('HTTP2') || kind === 'WRITEWRAP' || kind === 'SHUTDOWNWRAP' || kind === 'JSSTREAM')) return;
    const ambient = running();
    const owner = ambient === undefined ? undefined : natives.get(ambient);
    if (owner === undefined) return;
    owners.set(id, owner);
    if (kind !== 'JSSTREAM') owner.add(kind, resource);
  },
  before(id: number) {
    const owner = owners.get(id);
    owner?.enter?.();
    if (owner !== undefined && reading !== undefined) reading.depth++;
  },
  after(id: number) {
    if (reading === undefined || !owners.has(id)) return;
    if (reading.depth === 1) reading.drain?.();
    reading.depth--;
  },
  trackPromises: false,
});

function stopWatching(): void {
  hook.disable();
  owners.clear();
  reading = undefined;
}

/** Call it before the process makes a session. */
export function expectSessions(process: RunningProcess): void {
  if (natives.get(process.ambient) !== undefined) return;
  natives.set(process.ambient, new Natives(process));
  unguarded(() => hook.enable());
}
