/** One run of a generated actor's code, as its events report it, and what the reference model says about it. */
import { violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { Micros } from '../../../src/core/ports.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { unrolled } from './flow.js';
import {
  type ActorData,
  afterSchema,
  argumentOf,
  execute,
  type Expectation,
  listed,
  type ModelReminder,
  responseWithoutProgram,
  stateOf,
} from './model.js';
import { type Program, REMINDER_FAILURES_MAX, typeOf } from './program.js';
import type { Entry, ProgramEventOf } from './program-events.js';
import type { Attempt, Repeats } from './repeats.js';
import type { Caller, Send } from './requests.js';
import { codeIn, shown, thrown } from './values.js';

/** A difference between the run and the model, with the event that shows it. */
interface Mismatch {
  readonly expected: string;
  readonly seen: string;
  readonly event: number;
}

/** What the model expects of a run, or why it should not have begun as it did. */
export type Judgement = { readonly expectation: Expectation } | { readonly mismatch: Mismatch };

/** Where a run begins. */
export interface Start {
  readonly before: ActorData;
  readonly token: number;
  /** For a call. */
  readonly send: Send | undefined;
  /** For a reminder: by how long the node must know that the due time has passed. */
  readonly lateMicros: Micros;
  /** The latest run with the same `ctx.request`. */
  readonly previous: Run | undefined;
}

type Firing = Extract<Entry, { readonly is: 'onReminder' }>;

const isSameDueTime = (one: ModelReminder, other: ModelReminder | undefined): boolean =>
  one.origin === other?.origin && one.fired?.dueMicros === other.fired?.dueMicros;

export class Run implements Caller {
  readonly begin: ProgramEventOf<'program.begin'>;
  readonly event: number;
  readonly beganMicros: Micros;
  readonly start: Start;
  readonly serves: string;
  readonly chain: readonly string[];
  /** Without loops. */
  readonly program: Program;
  readonly attempt: Attempt;
  /** The reminders that were due when it set them, if it is `onActivate`. */
  readonly dueReminders = new Set<string>();
  /** The code has returned or thrown. */
  hasEnded = false;
  /** The runtime has failed it with `actor-error`, and has kept its operation unfinished. */
  wasUnfinished = false;
  /** A record was damaged before one of its steps ended. */
  mayMeetDamage = false;
  /** A reminder of its actor had stalled by then. */
  mayMeetStall = false;
  /** Since when its `ctx` is invalid. */
  overAt: Micros | undefined;
  /** Since when it gets no more results. It waits for the calls that its code has left open. */
  concludedAt: Micros | undefined;
  /** The reminder that it serves, with the failures that the store has. */
  readonly #due: ModelReminder | undefined;
  /** An earlier run for the same due time has begun a call or a record, and so may be unfinished. */
  readonly #isContinued: boolean;
  readonly #steps: TraceEvent<ProgramEventOf<'program.step'>>[] = [];

  constructor(event: TraceEvent, begin: ProgramEventOf<'program.begin'>, start: Start, repeats: Repeats) {
    this.begin = begin;
    this.event = event.index;
    this.beganMicros = event.at;
    this.start = start;
    const { actor, entry } = begin;
    this.chain = [...(start.send?.chain ?? []), actor];
    const { previous, before } = start;
    this.#isContinued = previous !== undefined && (previous.#isContinued || previous.attempt.hasCalled);
    const stored = entry.is === 'onReminder' ? before.reminders.get(entry.name) : undefined;
    // It runs to its end even if its reminder has been cancelled or replaced meanwhile.
    const earlier = this.#isContinued && previous !== undefined ? previous.#due : undefined;
    this.#due = earlier === undefined || isSameDueTime(earlier, stored) ? stored : earlier;
    this.program = unrolled(this.#program());
    this.serves =
      entry.is === 'onReminder'
        ? `the due time ${entry.dueMicros} of reminder ${entry.name} of ${actor}, set in ${this.#reminder(entry)?.origin}`
        : (start.send?.request.name ?? `${entry.is} of ${actor} with token ${start.token}`);
    const setting = {
      program: this.program,
      stored: before.state && shown(before.state),
      version: begin.version,
      isHook: begin.request === null,
    };
    this.attempt = repeats.begin(event, this.serves, setting);
  }

  /** An actor has called it, and may give that call a new id. */
  get isNested(): boolean {
    return this.start.send?.caller !== undefined;
  }

  /** The step that comes next. */
  get nextStep(): Program[number] | undefined {
    return this.program[this.#steps.length];
  }

  conclude({ at }: TraceEvent): void {
    this.overAt ??= at;
    this.concludedAt ??= at;
  }

  stepEnded(event: TraceEvent): void {
    this.#steps.push(event as TraceEvent<ProgramEventOf<'program.step'>>);
  }

  /** Whether it has ended with the error of a call or a record, which its journal may give to every repeat. */
  passesOn(code: string): boolean {
    const step = this.program[this.#steps.length - 1];
    return (step?.do === 'call' || step?.do === 'record') && this.#steps.at(-1)?.body.seen === thrown(code);
  }

  /** Whether its code has thrown a `KelpieError` of its own to a caller, or has passed on that of a call or a record. */
  get hasRejected(): boolean {
    const step = this.program[this.#steps.length - 1];
    const code = codeIn(this.#steps.at(-1)?.body.seen ?? '');
    if (this.begin.entry.is !== 'call') return false;
    if (code === undefined || step?.catches === true) return this.attempt.ignoredErrors.size > 0;
    return step?.do === 'call' || step?.do === 'record' || (step?.do === 'throw' && step.what !== 'error' && step.what !== 'string');
  }

  /** Whether it or a caller has made different calls in its runs. */
  get hasDrifted(): boolean {
    const caller = this.start.send?.caller;
    return caller instanceof Run && (caller.attempt.hasDrifted || caller.hasDrifted);
  }

  /** Only a run that commits or responds is judged. Others may have read stale data, on a node that has lost the actor. */
  judge(): Judgement {
    const wrongBegin = this.#wrongBegin();
    if (wrongBegin !== undefined) return { mismatch: { ...wrongBegin, event: this.event } };
    const { actor, run, version, entry, repeats = 0 } = this.begin;
    const before = entry.is === 'onReminder' ? this.#afterFiring(entry) : this.start.before;
    const found = stateOf(before, version);
    const state = entry.is === 'onActivate' && typeOf(actor) === 'checked' ? afterSchema(found) : found;
    const seen = this.#steps.map(({ body }) => body.seen);
    const kind = {
      hasResult: entry.is === 'call',
      storesOnlyChanges: entry.is === 'onDeactivate',
      mayMeetDamage: this.mayMeetDamage,
      mayMeetStall: this.mayMeetStall,
      dueReminders: this.dueReminders,
    };
    const failures = entry.is === 'onReminder' ? (this.#reminder(entry)?.failures ?? 0) : 0;
    const expectation = execute(before, { actor, run, version, steps: this.program, state, seen, repeats, failures, ...kind });
    const at = this.#steps.findIndex(({ body }, index) => body.seen !== expectation.seen[index]);
    const step = this.#steps[at];
    if (step === undefined) return { expectation };
    const expected = `${step.body.code} in ${actor} -> ${expectation.seen[at] ?? 'never ends'}`;
    return { mismatch: { expected, seen: `${step.body.code} -> ${step.body.seen}`, event: step.index } };
  }

  violation(event: TraceEvent, { expected, seen, event: witness }: Mismatch): ViolationDetails {
    return violationAt(event, expected, seen, undefined, [this.event, witness, this.start.send?.event]);
  }

  /** The failures of an unfinished reminder are in its journal, so the run reports them, and `#wrongFailures` checks them. */
  #reminder({ failures, error }: Firing): ModelReminder | undefined {
    const due = this.#due;
    return due === undefined || !this.#isContinued || failures === undefined ? due : { ...due, failures, error: error ?? null };
  }

  /** Each run that has thrown counts once, unless its node was lost before it had stored that. */
  #wrongFailures({ failures = 0 }: Firing, what: string): Omit<Mismatch, 'event'> | undefined {
    const { previous, token } = this.start;
    if (!this.#isContinued || previous?.begin.entry.is !== 'onReminder') return undefined;
    const stored = this.#due?.failures ?? 0;
    const before = previous.begin.entry.failures ?? 0;
    const hasThrown = previous.hasEnded && previous.#steps.at(-1)?.body.seen === thrown('error') && previous.wasUnfinished;
    const min = hasThrown && previous.start.token === token ? before + 1 : stored;
    const max = Math.max(stored, previous.#mostFailures + 1);
    return failures >= min && failures <= max
      ? undefined
      : { expected: `${what} has failed ${min} to ${max} times`, seen: `it has ${failures} failures` };
  }

  get #mostFailures(): number {
    const { entry } = this.begin;
    const { previous } = this.start;
    return Math.max(entry.is === 'onReminder' ? (entry.failures ?? 0) : 0, previous === undefined ? 0 : previous.#mostFailures);
  }

  #program(): Program {
    const { entry } = this.begin;
    if (entry.is === 'call') return this.start.send?.call.steps ?? [];
    if (entry.is !== 'onReminder') return entry.steps;
    const reminder = this.#reminder(entry);
    return reminder === undefined || reminder.failures >= REMINDER_FAILURES_MAX ? [] : reminder.payload.steps;
  }

  #wrongBegin(): Omit<Mismatch, 'event'> | undefined {
    const { actor, version, entry } = this.begin;
    const { before, send } = this.start;
    if (before.state !== undefined && before.version > version) {
      return { expected: `code of version ${version} refuses the state of ${actor}`, seen: `it runs on one of version ${before.version}` };
    }
    if (entry.is === 'onReminder') return this.#wrongFiring(entry);
    if (entry.is !== 'call') return undefined;
    if (send === undefined || send.rejection !== undefined || responseWithoutProgram(send.call) !== undefined) {
      return { expected: `${actor} runs no code for ${entry.send}`, seen: 'it runs the operation' };
    }
    const sent = shown({ ...(argumentOf(send.call, entry.send) as object), steps: undefined });
    return sent === entry.argument ? undefined : { expected: `${actor} gets the argument ${sent}`, seen: `it gets ${entry.argument}` };
  }

  #wrongFiring(firing: Firing): Omit<Mismatch, 'event'> | undefined {
    const what = `reminder ${firing.name} of ${this.begin.actor}`;
    const reminder = this.#reminder(firing);
    if (reminder === undefined) return { expected: `${what} is silent, since it has ended or was never committed`, seen: 'it fires' };
    const wanted = shown(listed(firing.name, reminder));
    if (wanted !== firing.reminder) return { expected: `${what} fires as ${wanted}`, seen: `it fires as ${firing.reminder}` };
    const wrongFailures = this.#wrongFailures(firing, what);
    if (wrongFailures !== undefined) return wrongFailures;
    const { fired, everyMicros } = reminder;
    if (fired === undefined || everyMicros === null) return undefined;
    const seen = `it is due ${firing.dueMicros - fired.dueMicros} us after the due time before`;
    if ((firing.dueMicros - fired.dueMicros) % everyMicros !== 0)
      return { expected: `${what} keeps its period of ${everyMicros} us`, seen };
    if (firing.dueMicros > fired.passedMicros) return undefined;
    return { expected: `${what} fires once for the periods of the ${fired.passedMicros - fired.dueMicros} us that it was late`, seen };
  }

  /** A run finds its own reminder ended, or planned for its next due time. */
  #afterFiring(firing: Firing): ActorData {
    const { before, lateMicros } = this.start;
    const { name, dueMicros } = firing;
    const reminder = this.#due;
    if (reminder !== before.reminders.get(name)) return before;
    const reminders = new Map(before.reminders);
    if (reminder?.next !== undefined) reminders.set(name, reminder.next);
    else if (reminder === undefined || reminder.everyMicros === null) reminders.delete(name);
    else reminders.set(name, { ...reminder, failures: 0, error: null, fired: { dueMicros, passedMicros: dueMicros + lateMicros } });
    return { ...before, reminders };
  }
}
