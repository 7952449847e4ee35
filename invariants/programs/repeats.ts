/**
 * How operations repeat, by docs/reference/kelpie-actors.md: a repeat gets every result and error that came before an effect of an earlier run, and
 * fails if it then calls something else. The model does not see the journal. It checks a repeat only against calls that an earlier run has provably made,
 * and allows a mismatch only to a run that has read something else than another run, apart from what Kelpie promises to repeat.
 */
import { violationAt, type ViolationDetails } from '../../src/core/invariant.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { getOrInsert } from '../bookkeeping/event-keys.js';
import { CORRUPTED, isRetriable, MISMATCH, CALLS_MAX } from './model.js';
import { isRepeatedSource, type Program, type Step } from './program.js';
import type { Entry } from './program-events.js';
import { codeIn, shown, SKIPPED, STARTED, thrown } from './values.js';

interface Outcome {
  readonly seen: string;
  readonly unsure: boolean;
  readonly cause?: string;
}

/** A call or a record of one run. */
export interface Act {
  readonly attempt: Attempt;
  /** Its place among those of its run, from 0. */
  readonly number: number;
  /** Equal for the same call with the same argument. */
  readonly content: string;
  readonly event: number;
  readonly awaits: Step['awaits'];
  /** Absent if the run was over first. */
  outcome?: Outcome;
  /** The event since which the code knows the outcome. */
  knownSince?: number;
  /** What the function of a record has given in this run. */
  work?: Outcome;
  /** Present if that function returns: the token of its activation, and its beginning. */
  returns?: { readonly token: number; readonly event: TraceEvent };
}

/** Binds the runs that begin after the event `since`. */
type Known<T> = T & { readonly since: number };

/** What later runs must repeat at one place. */
interface Binding {
  readonly call: Known<{ readonly content: string }>;
  outcome?: Known<Outcome>;
  effectSince?: number;
}

/** All runs for one request, due time or hook. */
interface History {
  readonly serves: string;
  /** Only a reminder may give up, by a run without any call. */
  readonly mayGiveUp: boolean;
  readonly attempts: Attempt[];
  readonly bindings: Map<number, Binding>;
}

const textOf = ({ seen, unsure, cause }: Outcome): string =>
  `${seen}${unsure ? ', indeterminate' : ''}${cause === undefined ? '' : `, caused by ${cause}`}`;
const hasFailed = ({ seen }: Outcome): boolean => codeIn(seen) !== undefined;

/** One run of an actor. */
export class Attempt {
  readonly #history: History;
  readonly #event: number;
  readonly #acts: Act[] = [];
  /** What may differ between runs, by the index of the step that has read it. The program itself has the index -1. */
  readonly #reads = new Map<number, string>();
  #steps = 0;
  /** Code that does other work beside its parallel calls may get their outcomes in another order. */
  #keepsOrder = true;
  #hasOpenCalls = false;
  #bindsOthers = true;
  /** The code with which the rule has rejected one of its calls. */
  #rejectedWith: string | undefined;
  /** Kelpie has not reported a skipped call yet. */
  mustReportSkip = true;

  constructor(history: History, event: number, program: Program) {
    this.#history = history;
    this.#event = event;
    this.#reads.set(-1, shown(program));
  }

  /** The code begins a call or a record. */
  begins(event: TraceEvent, content: string, awaits: Step['awaits']): Act {
    const act: Act = { attempt: this, number: this.#acts.length, content, event: event.index, awaits };
    this.#acts.push(act);
    this.#hasOpenCalls ||= awaits !== undefined;
    return act;
  }

  stepEnded(event: TraceEvent, step: Step, seen: string): void {
    const index = this.#steps++;
    if (seen === SKIPPED || seen === STARTED) return;
    if (step.do === 'take' && !isRepeatedSource(step.from)) this.#reads.set(index, seen);
    if (step.do !== 'join') return void (this.#keepsOrder &&= !this.#hasOpenCalls);
    if (!this.#keepsOrder) this.#reads.set(index, seen);
    for (const act of this.#acts) if (act.awaits === 'at-end') act.knownSince ??= event.index;
    this.#hasOpenCalls = this.#acts.some(({ awaits }) => awaits === 'never');
  }

  /** The rule itself may fail this call with this code, and then fails the whole run. */
  rejects(act: Act, code: string): boolean {
    if (!this.mayFailWith(code) || (code !== MISMATCH && act.number < CALLS_MAX && this.#rejectedWith !== code)) return false;
    this.#rejectedWith ??= code;
    return true;
  }

  /** Whether the rule may fail the run with this code, whatever its code does. */
  mayFailWith(code: string): boolean {
    if (code === 'too-large') return this.#acts.length > CALLS_MAX;
    return code === MISMATCH && this.#history.attempts.some((other) => this.#differsFrom(other));
  }

  /** The code gets the outcome while its run lasts. */
  received(event: TraceEvent, act: Act, outcome: Outcome): void {
    // A typed call turns a result of null into undefined.
    act.outcome = outcome.seen === 'undefined' ? { ...outcome, seen: 'null' } : outcome;
    if (act.awaits === undefined) act.knownSince = event.index;
    if (hasFailed(outcome)) return;
    if (this.#history.bindings.get(act.number)?.effectSince === undefined) return;
    this.#bind(event, act);
    this.#bindEarlier(event, act);
  }

  /** @param isThisCopy no other run has sent the same call. */
  tookEffect(event: TraceEvent, act: Act, isThisCopy: boolean): ViolationDetails | undefined {
    const binding = this.#bind(event, act);
    if (binding === undefined) return undefined;
    if (binding.call.content !== act.content) {
      return this.#violation(event, act, `is ${binding.call.content}`, `${act.content} takes effect`, binding.call.since);
    }
    binding.effectSince ??= event.index;
    if (isThisCopy) this.#bindEarlier(event, act);
    return undefined;
  }

  /**
   * The function of the latest record begins, and will give this.
   * @param storeTroubleMicros a result from before this time may never have reached the store.
   */
  works(event: TraceEvent, work: Outcome & { readonly returns?: true }, token = 0, storeTroubleMicros = -1): ViolationDetails | undefined {
    const act = this.#acts.at(-1);
    if (act === undefined) return undefined;
    const stored = this.#before(this.#history.bindings.get(act.number)?.outcome);
    if (stored !== undefined || act.work !== undefined) {
      return this.#violation(event, act, 'does not run its function again', 'the function runs', stored?.since);
    }
    const returned = this.#history.attempts
      .map((other) => other.#acts[act.number])
      .find((one) => one?.content === act.content && one.returns?.token === token && one.returns.event.at > storeTroubleMicros)?.returns;
    if (returned !== undefined) {
      return this.#violation(event, act, 'does not run a function again that returns', 'the function runs', returned.event.index);
    }
    act.work = work;
    if (work.returns) act.returns = { token, event };
    return undefined;
  }

  /**
   * The latest record ends while its run lasts.
   * @param mayMeetDamage the journal may have been unreadable.
   */
  recorded(event: TraceEvent, outcome: Outcome, mayMeetDamage: boolean): ViolationDetails | undefined {
    const act = this.#acts.at(-1);
    if (act === undefined) return undefined;
    const code = codeIn(outcome.seen);
    const same = act.work === undefined ? this.#history.attempts.map((other) => other.#acts[act.number]) : [act];
    const given = same.flatMap((one) => (one?.content === act.content && one.work !== undefined ? textOf(one.work) : []));
    const isOfRuntime = code !== undefined && (isRetriable(code) || (code === CORRUPTED && mayMeetDamage));
    const isExplained = given.includes(textOf(outcome)) || isOfRuntime || (code !== undefined && this.rejects(act, code));
    if (!isExplained) {
      const expected = `gets what its function has returned or thrown: ${given.join(' or ') || 'nothing so far'}`;
      return this.#violation(event, act, expected, `it gets ${textOf(outcome)}`);
    }
    const violation = code === undefined ? this.tookEffect(event, act, true) : undefined;
    this.received(event, act, outcome);
    if (code === undefined) this.#bindOutcome(event, act);
    return violation;
  }

  /** A hook that gives way keeps its calls by other means, and its next run may make others. */
  givesWay(): void {
    for (const attempt of this.#history.attempts) attempt.#bindsOthers = false;
    this.#history.bindings.clear();
  }

  /**
   * Judges a run that commits or responds.
   * @param outcome `ok` or the code of its error.
   */
  judge(event: TraceEvent, outcome: string): ViolationDetails | undefined {
    const { bindings, serves } = this.#history;
    const ends = outcome === 'ok' ? 'it succeeds' : `it fails with ${outcome}`;
    const mustFail = (code: string, why: string, since?: number): ViolationDetails | undefined =>
      outcome === code
        ? undefined
        : violationAt(event, `the run for ${serves} fails with ${code}, since ${why}`, ends, undefined, [this.#event, since]);
    for (const act of this.#acts) {
      if (act.outcome === undefined) continue;
      const binding = bindings.get(act.number);
      const call = this.#before(binding?.call);
      const stored = this.#before(binding?.outcome);
      if (act.outcome.seen === thrown(MISMATCH) && this.mayFailWith(MISMATCH) && outcome === MISMATCH) return undefined;
      if (call !== undefined && call.content !== act.content) {
        const expected = `fails with ${MISMATCH}, as does its run, since it is ${act.content} and was ${call.content}`;
        return this.#violation(event, act, expected, `it gets ${textOf(act.outcome)}, and ${ends}`, call.since);
      }
      if (act.number >= CALLS_MAX) return mustFail('too-large', `it makes more than ${CALLS_MAX} calls`);
      if (stored !== undefined && textOf(stored) !== textOf(act.outcome)) {
        const expected = `gets ${textOf(stored)} again, since an earlier run has acted on that`;
        return this.#violation(event, act, expected, `it gets ${textOf(act.outcome)}`, stored.since);
      }
    }
    if (this.#rejectedWith !== undefined) return mustFail(this.#rejectedWith, 'one of its calls was rejected with that');
    if (outcome !== 'ok') return undefined;
    const omitted = [...bindings].find(
      ([number, { effectSince = this.#event }]) => number >= this.#acts.length && effectSince < this.#event,
    );
    const givesUp = this.#history.mayGiveUp && this.#acts.length === 0;
    if (omitted !== undefined && givesUp && this.mustReportSkip) {
      const expected = `the run for ${serves} is reported, since it skips ${omitted[1].call.content}, which has had an effect`;
      return violationAt(event, expected, 'it succeeds in silence', undefined, [this.#event, omitted[1].effectSince]);
    }
    if (givesUp) return undefined;
    return omitted && mustFail(MISMATCH, `it omits ${omitted[1].call.content}, which has had an effect`, omitted[1].effectSince);
  }

  #before<T>(known: Known<T> | undefined): Known<T> | undefined {
    return known !== undefined && known.since < this.#event ? known : undefined;
  }

  #differsFrom(other: Attempt): boolean {
    const hasReadOtherwise = [...this.#reads].some(([index, seen]) => (other.#reads.get(index) ?? seen) !== seen);
    return hasReadOtherwise && other.#acts.some(({ number, content }) => this.#acts[number]?.content !== content);
  }

  #bind({ index }: TraceEvent, { number, content }: Act): Binding | undefined {
    return this.#bindsOthers ? getOrInsert(this.#history.bindings, number, () => ({ call: { content, since: index } })) : undefined;
  }

  #bindOutcome(event: TraceEvent, act: Act): void {
    const binding = this.#bind(event, act);
    if (binding?.call.content === act.content && act.outcome !== undefined) binding.outcome ??= { ...act.outcome, since: event.index };
  }

  /** The run has made this call, and so has acted on all that it knew by then. */
  #bindEarlier(event: TraceEvent, made: Act): void {
    for (const act of this.#acts) if ((act.knownSince ?? made.event) < made.event) this.#bindOutcome(event, act);
  }

  #violation(event: TraceEvent, act: Act, expected: string, seen: string, witness?: number): ViolationDetails {
    return violationAt(event, `call ${act.number + 1} of ${this.#history.serves} ${expected}`, seen, undefined, [act.event, witness]);
  }
}

export class Repeats {
  readonly #histories = new Map<string, History>();

  begin(event: TraceEvent, serves: string, program: Program, entry: Entry['is']): Attempt {
    const history = getOrInsert(
      this.#histories,
      serves,
      (): History => ({ serves, mayGiveUp: entry === 'onReminder', attempts: [], bindings: new Map() }),
    );
    const attempt = new Attempt(history, event.index, program);
    history.attempts.push(attempt);
    return attempt;
  }
}
