/**
 * The reference model: docs/reference/kelpie-actors.md as a sequential program. It knows no node, transaction or retry, and imports nothing of the
 * runtime, so that it cannot share its mistakes. The limits are those of docs/reference/kelpie-runtime.md.
 */
import type { Micros } from '../../../src/core/ports.js';
import { isDate } from '../../../src/core/dates.js';
import { isObject } from '../../../src/core/values.js';
import { limits } from '../../../src/kelpie/tuning.js';
import { isHeld, resolved } from './flow.js';
import { type Action, type Call, type Program, type Source, typeOf } from './program.js';
import { asJson, asStored, build, codeIn, observed, shown, SKIPPED, STARTED, thrown } from './values.js';

/** Of a client's call that names none. */
export const DEADLINE_MICROS: Micros = limits.INVOCATION_MICROS_MAX;
/** Calls and records of one run that has an effect. */
export const CALLS_MAX = limits.JOURNALED_CALLS_MAX;

export const MISMATCH = 'idempotency-mismatch';
export const CORRUPTED = 'corrupted';
/** What a program throws if it lists a reminder that has stalled. */
export const STALLED = 'overloaded';
const FINAL_CODES = [MISMATCH, 'actor-error', 'reentrant', 'invalid-argument', 'too-large', 'not-found', 'already-exists', CORRUPTED];
const RETRIABLE_CODES = [
  ...['transaction-conflict', 'commit-unknown', 'store-unavailable', 'timeout', 'overloaded'],
  ...['node-unavailable', 'not-owner', 'lease-lost', 'actor-deactivated', 'shutting-down'],
];
export const ERROR_CODES: readonly string[] = [...FINAL_CODES, ...RETRIABLE_CODES];

/** Any call may fail with these, since the model knows nothing of faults and load. `calls-take-their-time` judges them. */
export const isRetriable = (code: string): boolean => RETRIABLE_CODES.includes(code);

export type State = { items: unknown[]; count?: unknown; note?: unknown; extra?: unknown };

export interface ModelReminder {
  /** Names the step that has set it. */
  readonly origin: string;
  readonly payload: { readonly steps: Program; readonly value: unknown };
  readonly everyMicros: Micros | null;
  readonly failures: number;
  /** The code of the last failure. */
  readonly error: string | null;
  /** The last due time that has taken effect, and a time that had passed by then. */
  readonly fired?: { readonly dueMicros: Micros; readonly passedMicros: Micros };
  /** What `onActivate` has set while it was due. That takes its place once it has fired. */
  readonly next?: ModelReminder;
}

/** All that outlives a run. */
export interface ActorData {
  /** Undefined when none is stored. */
  readonly state: State | undefined;
  /** Of the code that has stored the state. */
  readonly version: number;
  readonly kv: ReadonlyMap<string, unknown>;
  readonly reminders: ReadonlyMap<string, ModelReminder>;
}

export const NO_DATA: ActorData = { state: undefined, version: 0, kv: new Map(), reminders: new Map() };

/** The `migrate` of generated actors. Each version adds an item, so a migration that is skipped or repeated shows. */
export const migrated = (state: State, from: number, to: number): State => ({
  ...state,
  items: [...state.items, ...Array.from({ length: Math.max(0, to - from) }, (_, i) => `version ${from + i + 1}`)],
});

export const initialState = (version: number): State => migrated({ items: [] }, 0, version);

/** The state that code of this version finds. */
export const stateOf = ({ state, version: stored }: ActorData, version: number): State =>
  state === undefined ? initialState(version) : migrated(asStored(state) as State, stored, version);

/** The output of the `stateSchema` of `checked`. */
export const checkedState = ({ items, count = 0, note }: State): State => ({ items, count, note });

/** A schema deletes no field. */
export const afterSchema = (state: State): State => ({ ...state, count: state.count ?? 0 });

/** A reminder as `list` shows it, without its due time. */
export const listed = (name: string, { payload, everyMicros, failures, error }: Omit<ModelReminder, 'origin'>): unknown => ({
  name,
  everyMicros,
  failures,
  error,
  payload,
});

/** One run of an actor's code. */
export interface Execution {
  readonly actor: string;
  readonly run: string;
  readonly version: number;
  /** Without loops. */
  readonly steps: Program;
  /** The state that it begins with. */
  readonly state: State;
  /** Nobody gets the result of a hook. */
  readonly hasResult: boolean;
  /** True for `onDeactivate`. */
  readonly storesOnlyChanges?: boolean;
  /** See `program.begin`. */
  readonly repeats?: number;
  /** Of the reminder that it serves. */
  readonly failures?: number;
  /** The reminders that were due when `onActivate` set them. */
  readonly dueReminders?: ReadonlySet<string>;
  /** A record was damaged while it ran, so its uses of `kv` and `reminders` may fail with `corrupted`. */
  readonly mayMeetDamage?: boolean;
  /** A reminder of the actor has stalled, and the program gives up if it lists that one. */
  readonly mayMeetStall?: boolean;
  /** What the run has reported for each step. The model takes from it only the outcomes of calls and records, the time and random values. */
  readonly seen: readonly string[];
}

export interface Expectation {
  /** For each step that ends. */
  readonly seen: readonly string[];
  /** The run may succeed with this result, and then commits `after`. Absent if it must not. */
  readonly success?: { readonly result: string; readonly after: ActorData };
  /** The codes with which it may fail. */
  readonly errors: readonly string[];
}

class Rejection extends Error {
  constructor(readonly code: string) {
    super(code);
  }
}

function reject(code: string): never {
  throw new Rejection(code);
}

/** The code with which the action is rejected. */
function rejectionOf(action: () => unknown): string | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    if (error instanceof Rejection) return error.code;
    throw error;
  }
}

const ENCODER = new TextEncoder();
const utf8 = (text: string): Uint8Array => ENCODER.encode(text);

/** What each source of the interpreter can give. */
const RANGES: Readonly<Partial<Record<Source, RegExp>>> = {
  time: /^-?\d+$/,
  int: /^\d{1,3}$/,
  between: /^[1-9]\d$/,
  chance: /^(?:true|false)$/,
  pick: /^"[abc]"$/,
  shuffle: /^"(?:abc|acb|bac|bca|cab|cba)"$/,
  bytes: /^\[\d+,\d+\]$/,
  fork: /^\d{1,3}$/,
  'Date.now': /^-?\d+$/,
  'new Date': /^-?\d+$/,
  'Math.random': /^\d{1,3}$/,
  randomUUID: /^"[\da-f-]{36}"$/,
};

function isPlain(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  return !(value instanceof Map) && (!isObject(value) || Object.values(value).every(isPlain));
}

/** The copy that crosses a boundary. */
function transferred(value: unknown, bytesMax: number): unknown {
  if (!isPlain(value)) reject('invalid-argument');
  const text = JSON.stringify(value ?? null);
  return utf8(text).length > bytesMax ? reject('too-large') : JSON.parse(text);
}

function isStorable(value: unknown): boolean {
  if (!isObject(value) || isDate(value)) return true;
  const hasHole = Array.isArray(value) && value.includes(undefined);
  return !hasHole && !('toJSON' in value) && Object.values(value).every(isStorable);
}

/** The copy that a later read gets. */
function kept(value: unknown, bytesMax: number): unknown {
  if (!isStorable(value)) reject('invalid-argument');
  transferred(value, bytesMax);
  return asStored(value);
}

function keyOf(key: unknown): string {
  if (typeof key !== 'string' || key === '' || /\p{Surrogate}/u.test(key)) reject('invalid-argument');
  return utf8(key).length > limits.KV_KEY_BYTES_MAX ? reject('too-large') : key;
}

function nameOf(name: string, characters: RegExp, lengthMax: number): string {
  if (name.length > lengthMax) reject('too-large');
  return characters.test(name) ? name : reject('invalid-argument');
}

const reminderNameOf = (name: string): string => nameOf(name, /^[\w.-]+$/, limits.REMINDER_NAME_BYTES_MAX);

/** UTF-8 sorts as code points do. */
function byUtf8(a: string, b: string): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return (a.codePointAt(at) ?? -1) - (b.codePointAt(at) ?? -1);
}

function checkRange(value: number, min: number, max: number): void {
  if (!Number.isInteger(value) || value < min || value > max) reject('invalid-argument');
}

/** The code can see the order of fields, so a schema that only sorts them has changed the state. */
const orderOf = (state: State): string =>
  Object.entries(state)
    .flatMap(([field, value]) => (value === undefined ? [] : field))
    .join();

const USES_STORE = /^(?:kv\.|reminders\.|flood$)/;
const WRITES = /^(?:kv\.(?:set|delete)|reminders\.(?:set|cancel)|flood)$/;

/** The data of an actor while one run changes it. */
class Draft {
  state: State | undefined;
  readonly kv: Map<string, unknown>;
  readonly reminders: Map<string, ModelReminder>;
  readonly #execution: Execution;
  readonly #before: ActorData;
  #usesState = false;

  constructor(before: ActorData, execution: Execution) {
    this.state = execution.state;
    this.kv = new Map(before.kv);
    this.reminders = new Map(before.reminders);
    this.#execution = execution;
    this.#before = before;
  }

  /** Returns the value of the step. */
  apply(step: Action, index: number): unknown {
    this.#usesState ||= step.do.startsWith('state.') || (step.do === 'take' && step.from === 'state');
    const { mayMeetDamage = false, seen } = this.#execution;
    if (mayMeetDamage && USES_STORE.test(step.do) && seen[index] === thrown(CORRUPTED)) reject(CORRUPTED);
    switch (step.do) {
      case 'state.read':
        return this.state;
      case 'state.delete':
        this.state = undefined;
        return undefined;
      case 'state.rewrite':
        return void this.#existingState();
      case 'state.append':
        return void this.#existingState().items.push(build(step.value));
      case 'state.assign':
        this.#existingState()[step.field] = build(step.value);
        return undefined;
      case 'kv.get':
        return this.kv.get(keyOf(build(step.key)));
      case 'kv.has':
        return this.kv.has(keyOf(build(step.key)));
      case 'kv.set':
        return void this.kv.set(keyOf(build(step.key)), kept(build(step.value), limits.MESSAGE_BYTES_MAX));
      case 'kv.delete':
        return void this.kv.delete(keyOf(build(step.key)));
      case 'kv.clear':
        return this.kv.clear();
      case 'kv.list':
        return this.#keys((key) => key.startsWith(step.prefix), step);
      case 'kv.range': {
        if (byUtf8(step.begin, step.end) > 0) reject('invalid-argument');
        const keys = this.#keys((key) => byUtf8(step.begin, key) <= 0 && byUtf8(key, step.end) < 0, step);
        return keys.map((key) => ({ key, value: this.kv.get(key) }));
      }
      case 'reminders.set':
        return this.#setReminder(step, index);
      case 'reminders.cancel':
        return this.reminders.delete(reminderNameOf(step.name));
      case 'reminders.list':
        if (this.#execution.mayMeetStall === true && seen[index] === thrown(STALLED)) reject(STALLED);
        return [...this.reminders].sort(([a], [b]) => byUtf8(a, b)).map(([name, reminder]) => listed(name, reminder));
      case 'call':
      case 'record': {
        const code = codeIn(seen[index] ?? '');
        return code === undefined ? null : reject(code);
      }
      case 'join':
      case 'take':
        return null;
      case 'throw':
        return reject(step.what);
      case 'flood':
        return reject(step.of === 'reminders' && typeOf(this.#execution.actor) === 'bare' ? 'invalid-argument' : 'too-large');
      case 'old-context':
        return 'refused';
      case 'return':
        return build(step.value);
      case 'sleep':
        return 'not aborted';
      // Values cross every boundary as copies, so changing them changes nothing.
      case 'scribble':
      case 'ambient':
      case 'hang':
        return undefined;
    }
  }

  /** What a step observes that has not thrown, and whose value the run holds. */
  held(step: Action, index: number): string {
    const { seen, failures = 0, repeats = 0 } = this.#execution;
    const reported = seen[index] ?? '';
    if (step.do !== 'take') return reported;
    if (step.from === 'state') return shown(this.state?.items.length ?? null);
    if (step.from === 'failures' || step.from === 'runs') return shown(step.from === 'runs' ? repeats : failures);
    return RANGES[step.from]?.test(reported) === true ? reported : 'a value within its range';
  }

  #existingState(): State {
    this.state ??= initialState(this.#execution.version);
    return this.state;
  }

  #keys(isWithin: (key: string) => boolean, options: { readonly limit?: number; readonly reverse?: true }): readonly string[] {
    const { limit = limits.TRANSACTION_KEYS_MAX, reverse = false } = options;
    checkRange(limit, 1, limits.TRANSACTION_KEYS_MAX);
    const keys = [...this.kv.keys()].filter(isWithin).sort(byUtf8);
    return (reverse ? keys.reverse() : keys).slice(0, limit);
  }

  #setReminder({ name, afterMicros, everyMicros, steps, value }: Extract<Action, { readonly do: 'reminders.set' }>, index: number): void {
    const { actor, run, dueReminders } = this.#execution;
    reminderNameOf(name);
    if (typeOf(actor) === 'bare') reject('invalid-argument');
    checkRange(afterMicros, 0, limits.REMINDER_MICROS_MAX);
    if (everyMicros !== undefined) checkRange(everyMicros, limits.REMINDER_PERIOD_MICROS_MIN, limits.REMINDER_MICROS_MAX);
    const payload = kept({ steps, value: build(value) }, limits.REMINDER_PAYLOAD_BYTES_MAX) as ModelReminder['payload'];
    if (!this.reminders.has(name) && this.reminders.size >= limits.REMINDERS_PER_ACTOR_MAX) reject('too-large');
    const next = { origin: `${run}.${index}`, payload, everyMicros: everyMicros ?? null, failures: 0, error: null };
    const due = dueReminders?.has(name) === true ? this.#before.reminders.get(name) : undefined;
    this.reminders.set(name, due === undefined ? next : { ...due, next });
  }

  /** What commits when the run returns this value, or the codes of what cannot be stored or sent. */
  conclude(before: ActorData, result: unknown): Omit<Expectation, 'seen'> {
    const { actor, run, version, hasResult } = this.#execution;
    const written = this.state;
    const isChecked = typeOf(actor) === 'checked' && this.#usesState && written !== undefined;
    const breaksSchema = isChecked && (written.extra !== undefined || (written.count !== undefined && typeof written.count !== 'number'));
    const state = isChecked && !breaksSchema ? afterSchema(written) : written;
    const errors = [
      rejectionOf(() => kept(written, limits.STATE_BYTES_MAX)),
      breaksSchema ? 'actor-error' : undefined,
      hasResult ? rejectionOf(() => transferred(result, limits.MESSAGE_BYTES_MAX)) : undefined,
    ].filter((code) => code !== undefined);
    if (errors.length > 0) return { errors };
    const found = stateOf(before, version);
    // Any use stores an initial or migrated state even if it changes nothing, because other code may derive another one.
    const isDerived = before.state === undefined || before.version !== version;
    const mustStore = isDerived && this.#usesState && this.#execution.storesOnlyChanges !== true;
    const isUnchanged = state !== undefined && !mustStore && observed(state) === observed(found) && orderOf(state) === orderOf(found);
    const stored = isUnchanged ? before : { state: state && (asStored(state) as State), version };
    const latest = [...this.reminders].map(([name, reminder]) => [name, reminder.next ?? reminder] as const);
    const reminders = state === undefined ? new Map(latest.filter(([, { origin }]) => origin.startsWith(`${run}.`))) : this.reminders;
    const after = { state: stored.state, version: stored.version, kv: this.kv, reminders };
    return { success: { result: shown(result ?? null), after }, errors };
  }
}

/** What a run must observe, and how it may end, if it begins with this data. */
export function execute(before: ActorData, execution: Execution): Expectation {
  const draft = new Draft(before, execution);
  const seen: string[] = [];
  /** A run with a rejected write commits nothing, whether or not its code awaits or catches that. */
  const rejectedWrites: string[] = [];
  /** A read that is awaited later sees the writes that were made before it was called. */
  const readAtEnd: unknown[] = [];
  let result: unknown = [execution.run, null];
  const held: string[] = [];
  for (const [index, written] of execution.steps.entries()) {
    const step = resolved(written, held, execution.repeats ?? 0);
    if (step === undefined) {
      seen.push(SKIPPED);
      continue;
    }
    if (step.do === 'hang') return { seen, errors: [] };
    // The outcome of a call is unknown until the run has reported it.
    if ((step.do === 'call' || isHeld(step)) && execution.seen[index] === undefined) return { seen, errors: [] };
    let value: unknown;
    const code = step.do === 'call' && step.awaits !== undefined ? undefined : rejectionOf(() => (value = draft.apply(step, index)));
    if (code !== undefined && WRITES.test(step.do)) rejectedWrites.push(code);
    if (step.awaits !== undefined) {
      seen.push(STARTED);
      if (step.awaits === 'at-end' && step.do.startsWith('kv.')) readAtEnd.push(value);
      continue;
    }
    const outcome = code === undefined ? (isHeld(step) ? draft.held(step, index) : observed(value)) : thrown(code);
    seen.push(outcome);
    if (isHeld(step) && step.cached === undefined) held.push(outcome);
    if (code !== undefined && step.catches !== true) return { seen, errors: [ERROR_CODES.includes(code) ? code : 'actor-error'] };
    result = step.do === 'return' ? value : [execution.run, value];
    if (step.do === 'return') break;
  }
  const concluded = draft.conclude(before, readAtEnd.length === 0 ? result : [result, ...readAtEnd]);
  return rejectedWrites.length === 0 ? { ...concluded, seen } : { seen, errors: [...concluded.errors, ...rejectedWrites] };
}

/** Whether a run must commit to get from one to the other. */
export function differs(before: ActorData, after: ActorData): boolean {
  const isSame = <T>(a: ReadonlyMap<string, T>, b: ReadonlyMap<string, T>, equal: (x: T, y: T | undefined) => boolean): boolean =>
    a.size === b.size && [...a].every(([key, value]) => equal(value, b.get(key)));
  const sameValue = (x: unknown, y: unknown): boolean => x === y || observed(x) === observed(y);
  return before.state !== after.state || !isSame(before.kv, after.kv, sameValue) || !isSame(before.reminders, after.reminders, Object.is);
}

/** Whether a run has done more than to store an initial or migrated state, which leaves it a read. */
export function hasWritten(before: ActorData, after: ActorData, version: number): boolean {
  return differs(before, { ...after, state: before.state }) || observed(stateOf(before, version)) !== observed(stateOf(after, version));
}

/** What the actor gets as the argument of a call. */
export const argumentOf = ({ operation, steps, argument }: Call, send: string): unknown =>
  operation === 'run' ? { send, steps, value: build(argument) } : build(argument);

/**
 * The code with which a call is rejected before it is sent.
 * @param chain the actors that wait for it, including its caller. Empty for a client.
 */
export function rejectionBySender(call: Call, send: string, chain: readonly string[], callDepth: number): string | undefined {
  return rejectionOf(() => {
    transferred(argumentOf(call, send), limits.MESSAGE_BYTES_MAX);
    if (call.requestId !== undefined) nameOf(call.requestId, /^[\w.:/-]+$/, limits.REQUEST_ID_BYTES_ROOT_MAX);
    if (chain.includes(call.actor)) reject('reentrant');
    if (chain.length > callDepth) reject('too-large');
  });
}

/** The response to a call for which no program runs; undefined for any other. The schema of `checked` takes no boolean. */
export function responseWithoutProgram({ actor, operation, argument }: Call): string | undefined {
  if (operation === 'missing' || (typeOf(actor) === 'checked' && typeof argument === 'boolean')) return thrown('invalid-argument');
  if (operation === 'run') return undefined;
  const echoed = [asJson(build(argument)) ?? 'undefined'];
  const code = rejectionOf(() => transferred(echoed, limits.MESSAGE_BYTES_MAX));
  return code === undefined ? shown(echoed) : thrown(code);
}
