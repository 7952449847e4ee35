/**
 * The trace of a run: a list of events, each with its time, node, incarnation of the node and cause. Its rolling hash identifies the run.
 * Equal seeds must give equal hashes on every machine.
 */
import type { Micros, NodeId, ProgramEvent, TraceValue } from './ports.js';
import type { Observed } from './observed.js';
import { hex } from './values.js';
import { type EventDescriptions, type EventFields, type EventMeaning, meaningOf } from './event-descriptions.js';

/** Emitted by the simulated world. Invariants, goals and specs never get packets: `deliver`, `lose`, and `send` without a `port`. */
export type WorldEvent =
  /** `round` counts from 1. Only the chaos, healing and verification of a case with `rounds` have it. */
  | { readonly type: 'phase'; readonly phase: 'setup' | 'chaos' | 'heal' | 'verify' | 'end'; readonly round?: number }
  /** All wall clocks move forward, and nothing else happens in that time. See `Calendar`. */
  | { readonly type: 'skip'; readonly micros: Micros }
  | {
      readonly type: 'boot';
      readonly reason: 'start' | 'restart';
      readonly outside?: true;
      readonly managed?: true;
      readonly version?: string;
    }
  /** Reports prefer the detail `shown` to the reason, which is part of the hash. */
  | { readonly type: 'kill'; readonly reason: string }
  | { readonly type: 'stop' }
  | { readonly type: 'exit'; readonly code?: number }
  | { readonly type: 'crash'; readonly error: string }
  /** A further process or thread of a host has started, or has ended with `code`. */
  | { readonly type: 'child'; readonly name: string; readonly code?: number }
  | { readonly type: 'pause' }
  | { readonly type: 'resume' }
  | {
      readonly type: 'fault';
      readonly fault: string;
      readonly label: string;
      readonly action: string;
      readonly [detail: string]: TraceValue;
    }
  | {
      readonly type: 'send';
      readonly to: NodeId;
      readonly message: number;
      readonly bytes: number;
      /** Port and checksum of what a TCP connection sends. */
      readonly port?: number | string;
      readonly sum?: number;
    }
  /** A TCP connection failed. */
  | { readonly type: 'connection'; readonly to: NodeId; readonly port: number | string; readonly outcome: 'refused' | 'reset' | 'timeout' }
  | { readonly type: 'deliver'; readonly from: NodeId; readonly message: number }
  | { readonly type: 'lose'; readonly from: NodeId; readonly to: NodeId; readonly message: number; readonly why: string }
  | {
      readonly type: 'disk';
      readonly operation: string;
      readonly path: string;
      readonly outcome: string;
      readonly [detail: string]: TraceValue;
    }
  | { readonly type: 'database'; readonly operation: string; readonly outcome: string; readonly [detail: string]: TraceValue }
  | { readonly type: 'service'; readonly service: string; readonly operation: string; readonly outcome: string }
  | { readonly type: 'sandbox'; readonly sandbox: string; readonly operation: string; readonly outcome: string }
  /** A buggify point of the program returned true. */
  | { readonly type: 'choice'; readonly site: string }
  | { readonly type: 'log' }
  | { readonly type: 'clock'; readonly change: string; readonly micros: Micros };

/** The members of a union of events that have this type. */
type EventOfType<Body, Type> = Body extends { readonly type: infer Types } ? (Type extends Types ? Body : never) : never;

/** What each type of event says in plain words, after the name of the node: `n1` + `starts again`. */
export type Sentences<Body extends ProgramEvent> = {
  readonly [Type in Body['type']]: (event: EventOfType<Body, Type>, details?: EventFields) => string;
};

/** `1.2 s`, `20 ms`, `50 µs`: a time for readers, with two digits. */
export function roughly(micros: Micros): string {
  const hours = micros / 3_600_000_000;
  if (hours >= 2) return hours >= 48 ? `${Number((hours / 24).toFixed(1))} days` : `${Number(hours.toFixed(1))} h`;
  const [amount, unit] = micros >= 1_000_000 ? [micros / 1_000_000, 's'] : micros >= 1_000 ? [micros / 1_000, 'ms'] : [micros, 'µs'];
  return `${amount >= 100 ? Math.round(amount) : Number(amount.toPrecision(2))} ${unit}`;
}

const PHASES = {
  setup: 'the run begins',
  chaos: 'clients and faults begin',
  heal: 'all faults end',
  verify: 'everything is read back',
  end: 'the run ends',
} as const;

const CLOCK_CHANGES: Readonly<Record<string, (micros: Micros) => string>> = {
  jump: (micros) => `has its clock set ${micros < 0 ? 'back' : 'forward'} by ${roughly(Math.abs(micros))}`,
  drift: (partsPerMillion) =>
    partsPerMillion === 0
      ? 'has a clock of normal speed again'
      : `has a clock that runs ${Math.abs(partsPerMillion)} ppm too ${partsPerMillion < 0 ? 'slow' : 'fast'}`,
  freeze: () => 'has a clock that stands still',
  thaw: () => 'has a running clock again',
};

const FAULT_ACTIONS: Readonly<Record<string, string>> = { begins: 'begins', heals: 'ends' };

const STEP_FAULTS: Readonly<Record<string, string>> = {
  'crash/kill': 'is killed',
  'crash/power-loss': 'loses power',
  'schedule/freeze': 'is paused',
  'network/isolate': 'is isolated',
};

/** What a host does with a path, by the operation of the disk. */
export const DISK_VERBS: Readonly<Record<string, string>> = {
  open: 'opens',
  read: 'reads',
  write: 'writes to',
  truncate: 'truncates',
  sync: 'syncs',
  rename: 'renames',
  remove: 'removes',
  'make-directory': 'creates the directory',
  'sync-directory': 'syncs the directory',
};

const FORGOTTEN = 'an error, after which no sync makes that data durable';

const DISK_DAMAGE: Readonly<Record<string, (path: string, outcome: string) => string>> = {
  crash: (_path, outcome) =>
    outcome === 'keep' ? 'keeps its unsynced data' : outcome === 'lose' ? 'loses unsynced data' : 'loses unsynced data, or some of it',
  rot: (path) => `has a flipped bit in ${path}`,
  wipe: () => 'loses everything on its disk',
  swap: () => 'gets the disk of another host',
};

const FILES_MAX = 3;

/** Those that a crash has found. */
function unsyncedFiles(files: unknown): string {
  if (!Array.isArray(files) || files.length === 0) return '';
  return `: ${[...files.slice(0, FILES_MAX), ...(files.length > FILES_MAX ? ['...'] : [])].join(', ')}`;
}

export const WORLD_SENTENCES: Sentences<WorldEvent> = {
  phase: ({ phase, round }) => (round === undefined ? PHASES[phase] : `round ${round}: ${PHASES[phase]}`),
  skip: ({ micros }) => `lets ${roughly(micros)} pass`,
  boot({ reason, version }) {
    const name = version === 'previous' || version === 'current' ? `the ${version} version` : version;
    return `${reason === 'restart' ? 'starts again' : 'starts'}${name === undefined ? '' : ` with ${name}`}`;
  },
  kill: ({ reason }, { shown } = {}) =>
    reason === 'fault at a suspension point'
      ? 'is killed in the middle of its work'
      : `is killed: ${typeof shown === 'string' ? shown : reason}`,
  stop: () => 'is asked to stop',
  exit: ({ code }) => (code === undefined ? 'has finished' : `exits with code ${code}`),
  crash: ({ error }) => `throws ${error}`,
  child: ({ name, code }) => (code === undefined ? `starts ${name}` : `has lost ${name}, which exited with code ${code}`),
  pause: () => 'is paused',
  resume: () => 'continues after a pause',
  fault: ({ fault, action, nodes, step }) =>
    typeof step === 'string'
      ? `${STEP_FAULTS[fault] ?? `is hit by ${fault}`} ${step}`
      : `fault ${fault} ${FAULT_ACTIONS[action] ?? action}${Array.isArray(nodes) ? ` on ${nodes.join(', ')}` : ''}`,
  send: ({ to, bytes }) => `sends ${bytes} bytes to ${to}`,
  deliver: ({ from }) => `gets a message from ${from}`,
  lose: ({ from, to, why }) => `the message from ${from} to ${to} is lost: ${why}`,
  connection: ({ to, port, outcome }) => `loses its connection to ${to}:${port}: ${outcome}`,
  disk({ operation, path, outcome, disk }, { to, files } = {}) {
    if (typeof disk === 'string')
      return `${disk} ${DISK_DAMAGE[operation]?.(path, outcome) ?? `has a fault of its disk: ${operation}`}${unsyncedFiles(files)}`;
    const paths = typeof to === 'string' ? `${path} to ${to}` : path;
    return `${DISK_VERBS[operation] ?? `does a ${operation} of`} ${paths}${outcome === 'ok' ? '' : `: ${outcome === 'forgotten' ? FORGOTTEN : outcome}`}`;
  },
  database({ operation, outcome, code, key }) {
    if (outcome === 'committed') return 'has committed its transaction';
    if (outcome === 'damaged') return `damages the record ${JSON.stringify(key)} in the database`;
    if (code === 1020) return 'may not commit, because another transaction has changed what it read';
    if (outcome === 'unknown' || code === 1021) return `does not learn whether its ${operation} took effect`;
    return `gets a database error for its ${operation}${typeof code === 'number' ? ` (error ${code})` : ''}`;
  },
  service: ({ service, operation, outcome }) => `service ${service}: ${operation}: ${outcome}`,
  sandbox: ({ sandbox, operation, outcome }) => `sandbox ${sandbox}: ${operation}: ${outcome}`,
  choice: ({ site }) => `takes the rare path ${site}`,
  log: () => 'prints a line',
  clock: ({ change, micros }) => CLOCK_CHANGES[change]?.(micros) ?? `clock: ${change}`,
};

/** One event of the trace. `body` is a `WorldEvent` or an event of the program. */
export interface TraceEvent<Body extends ProgramEvent = ProgramEvent> {
  readonly index: number;
  readonly at: Micros;
  /** The node on which it happened; empty for the world. */
  readonly node: NodeId;
  /** Incarnation of the node, from 1; 0 for the world. */
  readonly incarnation: number;
  /** Index of the event that caused this one; -1 for none. */
  readonly cause: number;
  readonly body: Body;
  /** File and line of the program's code that emitted the event, if the run was recorded with sources. Not part of the hash. */
  source?: string;
  /** Index of the `handle` event of the request that the program was working on, if the run was recorded with sources. Not part of the hash. */
  within?: number;
  /** More about the event, such as the keys that a database commit writes. Not part of the hash. */
  readonly details?: Readonly<Record<string, TraceValue>>;
  /** The event in plain words, by the scenario's own `sentences`. Not part of the hash. */
  words?: string;
  /** What the descriptions of the project say about it, if the run was recorded for a report. Neither hashed nor stored. */
  meaning?: EventMeaning | undefined;
  observed?: Observed | undefined;
  /** What the program printed. Not part of the hash, because errors print paths of their machine. */
  readonly text?: string;
  /** The lines of a stack that were printed after `text`, if the run was recorded. Neither hashed nor stored. */
  frames?: string[] | undefined;
  /** Output without a line break at its end, of processes that were killed or still ran after this event. Neither hashed nor stored. */
  unfinishedLines?: { readonly node: NodeId; readonly text: string }[] | undefined;
}

/** Called once for each event, in order. */
export type TraceListener = (event: TraceEvent) => void;

/** One listener that passes each event to all of these. */
export const toEach =
  (listeners: readonly TraceListener[]): TraceListener =>
  (event) => {
    for (const listener of listeners) listener(event);
  };

/**
 * A plain value as JSON with the keys of every object sorted by code unit, without `undefined` fields.
 * @example
 * canonical({ b: 1, a: undefined }); // '{"b":1}'
 */
export function canonical(value: unknown): string {
  if (value === null || typeof value !== 'object') {
    const text = JSON.stringify(value);
    if (text === undefined) throw new TypeError(`a trace carries plain JSON values, not ${typeof value}`);
    return text;
  }
  if (Array.isArray(value)) return `[${value.map(canonical).join(',')}]`;
  const record = value as Readonly<Record<string, unknown>>;
  const parts: string[] = [];
  for (const key of Object.keys(record).sort()) {
    if (record[key] !== undefined) parts.push(`${JSON.stringify(key)}:${canonical(record[key])}`);
  }
  return `{${parts.join(',')}}`;
}

/**
 * One line of a stored trace.
 * @example
 * const lines = trace.map(encodeEvent);
 */
export function encodeEvent(event: TraceEvent): string {
  return canonical({ ...event, meaning: undefined, observed: undefined, frames: undefined, unfinishedLines: undefined });
}

/** A recorder that adds to each event what reports need to know of it. `sentences` are those of a scenario. */
export const describer =
  (descriptions: EventDescriptions, sentences: Readonly<Record<string, (event: never) => string>> = {}): TraceListener =>
  (event) => {
    const { body, details } = event;
    const meaning = meaningOf(descriptions, body, details);
    if (meaning !== undefined) event.meaning = meaning;
    const sentence = Object.hasOwn(sentences, body.type) ? sentences[body.type] : undefined;
    if (sentence !== undefined) event.words = sentence(body as never);
  };

/** A case names it, so that a stored hash is compared only with one that was computed in the same way. */
export const HASH_VERSION = 2;

/**
 * Rolling hash of 64 bits in two lanes. Each event is hashed field by field, and the hashes of an object's fields are added up. So the
 * order of fields in a literal does not matter, and the hot path sorts nothing. Finaliser constants from MurmurHash3 (Austin Appleby,
 * public domain).
 */
export class RollingHash {
  #a = 0x9e3779b9 | 0;
  #b = 0x85ebca6b | 0;

  /** Adds one integer. */
  int(value: number): void {
    // Times exceed 32 bits, so the high part must count too.
    const low = value | 0;
    const high = Math.floor(value / 4294967296) | 0;
    this.#a = mix(this.#a ^ low, high);
    this.#b = mix(this.#b + low, this.#a);
  }

  /** Adds that the event with this sequence number ran at this time. This is the hot path, in two mixes. */
  step(at: number, sequence: number): void {
    const a = mix(this.#a ^ (at | 0), sequence);
    this.#b = mix(this.#b + Math.floor(at / 4294967296), a);
    this.#a = a;
  }

  /** Adds one plain value. */
  value(value: unknown): void {
    const h = hashValue(value);
    this.#a = mix(this.#a ^ h, 0x27d4eb2f);
    this.#b = mix(this.#b + h, this.#a);
  }

  /** 32 bits of the digest as an integer, to compare two runs step by step. */
  lane(): number {
    return this.#b;
  }

  /** 16 hex digits. */
  digest(): string {
    return hex(this.#a) + hex(this.#b);
  }
}

/** Mixes two integers into one of 32 bits. */
export function mix(h: number, k: number): number {
  let x = Math.imul(h ^ k, 0x85ebca6b);
  x ^= x >>> 13;
  x = Math.imul(x, 0xc2b2ae35);
  return x ^ (x >>> 16);
}

const doubles = new Float64Array(1);
const halves = new Uint32Array(doubles.buffer);

function hashValue(value: unknown): number {
  switch (typeof value) {
    case 'string':
      return hashString(value);
    case 'number':
      if (Number.isSafeInteger(value)) return mix(value | 0, Math.floor(value / 4294967296) | 0x51ed270b);
      doubles[0] = value;
      return mix((halves[0] ?? 0) | 0, (halves[1] ?? 0) | 0);
    case 'boolean':
      return value ? 0x2545f491 : 0x1b873593;
    case 'undefined':
      return 0;
    case 'object': {
      if (value === null) return 0x7feb352d;
      if (Array.isArray(value)) {
        let h = 0x165667b1;
        for (const item of value) h = mix(h, hashValue(item));
        return h;
      }
      let sum = 0x3c6ef372;
      const record = value as Readonly<Record<string, unknown>>;
      let isEmpty = true;
      for (const key in record) {
        isEmpty = false;
        const field = record[key];
        if (field === undefined) continue;
        // `mix` is symmetric, so a name needs another hash than the same string as a value.
        const name = mix(hashString(key), 0x5bd1e995);
        sum = (sum + mix(name, hashValue(field))) | 0;
      }
      // A Map, a Set or a Date has no enumerable fields. Without this check its content would be ignored silently.
      if (isEmpty && Object.prototype.toString.call(value) !== '[object Object]') {
        throw new TypeError(`a trace carries plain JSON values, not ${Object.prototype.toString.call(value).slice(8, -1)}`);
      }
      return mix(sum, 0x68e31da4);
    }
    default:
      throw new TypeError(`a trace carries plain JSON values, not ${typeof value}`);
  }
}

function hashString(text: string): number {
  let h = 0x811c9dc5 | 0;
  for (let i = 0; i < text.length; i++) h = Math.imul(h ^ text.charCodeAt(i), 0x01000193);
  return mix(h, text.length);
}
