/**
 * The calls that a hook makes. Calls for its actor wait until the hook has ended, so the hook may wait for an actor that waits for it. Its
 * activation then interrupts it. The calls go on meanwhile, and a later run gets their results.
 */
import type { Micros } from '../../core/ports.js';
import type { CallResponse, OutgoingCall } from '../calls/call.js';
import type { Deadline } from '../primitives/deadlines.js';
import type { Runtime } from '../runtime.js';
import { KelpieError } from '../values/errors.js';
import type { ActorKey } from '../values/ids.js';
import { copyOf } from '../values/json.js';
import type { MakeCall } from './invocation.js';

/** The first check waits, because a response may be on its way while the next call of its sender arrives. */
const PAUSE_MICROS_MIN: Micros = 50_000;
const PAUSE_MICROS_MAX: Micros = 400_000;

interface Made {
  readonly target: ActorKey;
  /** The operation and its argument. */
  readonly content: string;
  readonly response: Promise<CallResponse>;
}

interface Wait {
  readonly target: ActorKey;
  readonly deadlineMicros: Micros;
  readonly reject: (error: KelpieError) => void;
}

export class HookCalls {
  readonly #runtime: Runtime;
  readonly #send: MakeCall;
  readonly #check: () => void;
  readonly #waits = new Set<Wait>();
  /** Since the last interruption, by target and request. A run after a conflict uses the same requests. */
  readonly #made = new Map<string, Made>();
  /** Those of interrupted runs, in their order. */
  readonly #kept: Made[] = [];
  /** The kept ones that the current run has not made yet. */
  #unused: Made[] = [];
  #nextCheck: Deadline | undefined;
  #hasEnded = false;

  /** @param check is called again and again while the hook waits for a call. */
  constructor(runtime: Runtime, send: MakeCall, check: () => void) {
    this.#runtime = runtime;
    this.#send = send;
    this.#check = check;
  }

  awaits(actor: ActorKey): boolean {
    return [...this.#waits].some(({ target }) => target === actor);
  }

  beginRun(): void {
    this.#unused = [...this.#kept];
  }

  /** Errors: those of the call, of `fail` and of `interrupt`, and `actor-error` if an interrupted run has made another call in its place. */
  async make(call: OutgoingCall): Promise<CallResponse> {
    const { target, response } = this.#keptOrNew(call);
    const answer = await new Promise<CallResponse>((resolve, reject) => {
      const wait = { target, deadlineMicros: call.deadlineMicros, reject };
      this.#waits.add(wait);
      this.#checkAfter(PAUSE_MICROS_MIN);
      void response.finally(() => this.#waits.delete(wait)).then(resolve, reject);
    });
    return { ...answer, result: copyOf(answer.result) };
  }

  /** Fails the waits for these actors that would time out by then. */
  fail(actors: readonly ActorKey[], untilMicros: Micros, errorOf: (target: ActorKey) => KelpieError): void {
    for (const wait of this.#waits) {
      if (!actors.includes(wait.target) || wait.deadlineMicros > untilMicros) continue;
      this.#waits.delete(wait);
      wait.reject(errorOf(wait.target));
    }
  }

  /** Ends all waits with this error, and keeps the calls for the next run. */
  interrupt(error: KelpieError): void {
    this.#kept.push(...this.#made.values());
    this.#made.clear();
    for (const { reject } of this.#waits) reject(error);
    this.#waits.clear();
  }

  end(): void {
    this.#hasEnded = true;
    this.#nextCheck?.clear();
  }

  /** Each target sees one sequence of calls, however often the hook runs. */
  #keptOrNew(call: OutgoingCall): Made {
    const target = call.target.key;
    const content = `${call.operation} ${JSON.stringify(call.payload)}`;
    const kept = this.#unused.find((earlier) => earlier.target === target);
    if (kept === undefined) {
      const isAwaited = (): boolean => call.isAwaited() || (!this.#hasEnded && this.#kept.includes(made));
      const made: Made = { target, content, response: this.#send({ ...call, isAwaited }) };
      this.#made.set(`${target} ${call.request}`, made);
      return made;
    }
    if (kept.content !== content) {
      const why = `the hook ran again after it had waited in a cycle of calls, and its call of ${target} differs from the one that it had made`;
      throw new KelpieError('actor-error', `${why}; make the same call in each run`, { unsure: true });
    }
    this.#unused.splice(this.#unused.indexOf(kept), 1);
    return kept;
  }

  #checkAfter(micros: Micros): void {
    const { deadlines, platform } = this.#runtime;
    this.#nextCheck?.clear();
    this.#nextCheck = deadlines.at(platform.clock.monotonicMicros() + micros, () => {
      this.#check();
      if (this.#waits.size > 0) this.#checkAfter(Math.min(2 * micros, PAUSE_MICROS_MAX));
    });
  }
}
