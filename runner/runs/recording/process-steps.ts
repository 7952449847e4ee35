/** What decides the order within a process, each when it takes effect: file calls, timers, aborts, and messages of its threads and children. */
import { inspect } from 'node:util';
import type { Note } from '../../../src/core/observed.js';
import type { Micros, NodeId } from '../../../src/core/ports.js';
import { DISK_VERBS, roughly, type TraceEvent } from '../../../src/core/trace.js';
import { running, unguarded } from '../../../src/sim/guard/gate.js';
import type { CallOrigins } from './call-origins.js';
import { observe } from './observe.js';
import { lineOfFrame } from './package-lines.js';

export const FILE_NOTES: Readonly<Record<string, Note['kind']>> = {
  read: 'read',
  write: 'unsynced',
  truncate: 'unsynced',
  rename: 'unsynced',
  remove: 'unsynced',
  sync: 'sync',
  'sync-directory': 'sync',
};
/** These change a directory, so a sync of their file does not make them durable. */
const OF_NAMES: ReadonlySet<string> = new Set(['rename', 'remove', 'sync-directory']);
export const VERBS: Readonly<Record<string, string>> = {
  ...DISK_VERBS,
  stat: 'reads the status of',
  list: 'lists',
  'set-attributes': 'sets the attributes of',
};
/** Any other failure is an event of the trace that stories show. */
const OUTCOMES: ReadonlySet<string> = new Set(['ok', 'ENOENT', 'EEXIST']);
const STEPS_MAX = 50_000;
/** Node itself rounds timers to a millisecond, and a time grid does so to a few. */
const LATE_MICROS_MIN: Micros = 6_000;

const MESSAGE_LENGTH_MAX = 120;

/** A fault is the only reason for a timer to be early, so any amount is worth a word. */
function deviationText(lateMicros: Micros): string {
  if (lateMicros < 0) return `, ${roughly(-lateMicros)} early`;
  return lateMicros >= LATE_MICROS_MIN ? `, ${roughly(lateMicros)} late` : '';
}

export const namesOfFile = (node: NodeId, operation: string, path: string): readonly string[] => [
  ...(operation === 'sync-directory' ? [] : [`file ${node}:${path}`]),
  ...(OF_NAMES.has(operation) ? [`names ${node}`] : []),
];

/** The fields of the kernel's events that show a timer of a program. */
interface Queued {
  readonly deadline?: Micros | undefined;
  readonly owner?: { readonly node: NodeId; readonly clock: { runningMicros(at: Micros): Micros } } | undefined;
}

export class ProcessSteps {
  readonly #origins: CallOrigins;
  readonly #setAt = new WeakMap<object, Micros>();
  /** The deadlines of timers that a fault makes early. The kernel does not keep those. */
  readonly #early = new WeakMap<object, Micros>();
  readonly #aborted = new WeakSet<AbortSignal>();
  #last: TraceEvent | undefined;
  /** Those of the last event. */
  #steps: Note[] = [];
  #count = 0;
  /** Of the timer that runs now. */
  #timer: CallOrigins['origin'];
  /** Whether the last step is that timer. */
  #isTimerNoted = false;

  constructor(origins: CallOrigins) {
    this.#origins = origins;
  }

  /** Node dispatches every abort through this method. A getter sees that without a further frame, which the stacks of errors would show. */
  begin(): void {
    const seen = (signal: AbortSignal): void => this.#aborts(signal);
    Reflect.defineProperty(AbortSignal.prototype, 'dispatchEvent', {
      configurable: true,
      get(this: AbortSignal): unknown {
        if (this !== AbortSignal.prototype) seen(this);
        return Reflect.get(EventTarget.prototype, 'dispatchEvent');
      },
      set(this: AbortSignal, value: unknown) {
        Reflect.defineProperty(this, 'dispatchEvent', { value, configurable: true, writable: true, enumerable: true });
      },
    });
  }

  end(): void {
    Reflect.deleteProperty(AbortSignal.prototype, 'dispatchEvent');
  }

  /** Later steps belong to this event. */
  after(event: TraceEvent): void {
    [this.#last, this.#steps] = [event, []];
  }

  scheduled(event: object): void {
    this.#setAt.set(event, this.#origins.now);
  }

  firesEarly(event: object, deadline: Micros): void {
    this.#early.set(event, deadline);
  }

  enters(event: Queued, at: Micros): void {
    const { deadline = this.#early.get(event), owner } = event;
    const setAt = this.#setAt.get(event);
    this.#timer = undefined;
    this.#isTimerNoted = false;
    if (deadline === undefined || setAt === undefined || owner === undefined) return;
    this.#timer = this.#origins.origin;
    const lateMicros = owner.clock.runningMicros(at) - deadline;
    const deviation = deviationText(lateMicros);
    const words = `runs a timer that was set ${roughly(at - setAt)} ago${deviation}`;
    this.#isTimerNoted = this.#add(this.#timer, { node: owner.node, kind: 'turn', words, ...(deviation !== '' && { lateMicros }) }, at);
  }

  /** The kernel delivers what a thread posts to itself through a timer. */
  delivers(): void {
    if (this.#isTimerNoted) this.#steps.pop();
    this.#isTimerNoted = false;
  }

  receives(message: unknown): void {
    const node = running()?.node;
    if (node === undefined || this.#count >= STEPS_MAX) return;
    const text = unguarded(() => inspect(message, { breakLength: Number.POSITIVE_INFINITY, compact: true, customInspect: false }));
    const short = text.length <= MESSAGE_LENGTH_MAX ? text : `${text.slice(0, MESSAGE_LENGTH_MAX)}...`;
    // Another thread has begun this step, so it has no line of this one.
    this.#keep({ at: this.#origins.now, node, kind: 'turn', operation: 'message', words: `receives the message ${short}` });
  }

  usedFile(node: NodeId, operation: string, path: string, outcome: string, mode: string | undefined): void {
    const creates = mode !== undefined && mode !== 'read';
    const verb = VERBS[operation];
    if (verb === undefined || !OUTCOMES.has(outcome) || path.includes('node_modules/') || this.#count >= STEPS_MAX) return;
    const words = `${verb} ${path}${creates ? ' for writing' : ''}${outcome === 'ok' ? '' : `: ${outcome}`}`;
    const kind = (outcome === 'ok' ? FILE_NOTES[operation] : undefined) ?? 'read';
    const names = namesOfFile(node, operation, path);
    const access = kind === 'read' ? { reads: names.slice(0, 1) } : { writes: names };
    const last = this.#steps.at(-1);
    // Files are read and written in parts.
    if ((operation === 'read' || operation === 'write') && last?.words === words && last.node === node) return;
    this.#add(this.#origins.here(), { node, kind, operation, path, words, ...access });
  }

  #aborts(signal: AbortSignal): void {
    const node = running()?.node;
    if (node === undefined || !signal.aborted || this.#aborted.has(signal) || this.#count >= STEPS_MAX) return;
    this.#aborted.add(signal);
    const reason: unknown = signal.reason;
    const why = reason instanceof Error ? `: ${reason.message}` : typeof reason === 'string' ? `: ${reason}` : '';
    const here = this.#origins.here();
    // Without the user's code in this turn, it is the timer of `AbortSignal.timeout`.
    const origin = here?.call?.turn === this.#origins.turn ? here : (this.#timer ?? here);
    this.#add(origin, { node, kind: 'turn', operation: 'abort', words: `aborts a signal${why}` });
  }

  /** What neither the user's code nor the logic of a package has begun is left out. Returns whether the step was added. */
  #add(origin: CallOrigins['origin'], step: Omit<Note, 'at'>, at = this.#origins.now): boolean {
    const frame = this.#origins.inPackage?.[0];
    const source = step.kind === 'turn' && frame !== undefined ? lineOfFrame(frame) : origin?.line;
    return source !== undefined && this.#keep({ ...step, at, source, within: origin?.request });
  }

  #keep(note: Note): boolean {
    if (this.#last === undefined || this.#count++ >= STEPS_MAX) return false;
    if (this.#steps.push(note) === 1) observe(this.#last, { steps: this.#steps });
    return true;
  }
}
