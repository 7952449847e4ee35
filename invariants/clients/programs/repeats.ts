/**
 * How operations repeat, by docs/reference/kelpie-actors.md: a repeat gets every result and error that came before an effect of an earlier run, and
 * must make every earlier effect before a new one. The model does not see the journal. It checks a repeat only against calls that an earlier run has provably
 * made, and allows a mismatch only to a run that has read something else than another run, apart from what Kelpie promises to repeat.
 */
import { violationAt, type ViolationDetails } from '../../../src/core/invariant.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { CORRUPTED, isRetriable, MISMATCH, CALLS_MAX } from './model.js';
import { isRepeatedSource, type Program, type Step } from './program.js';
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
  /** Equal in two runs for the same call with the same argument, and the same number of such calls before it. */
  readonly content: string;
  /** The content of the first of the equal failed acts that it retries, and otherwise its own. */
  readonly firstTry: string;
  /** Present for a record without an input: how many of its name the run has begun before. */
  readonly namesakes?: number;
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

/** What later runs must repeat of one call. */
interface Binding {
  /** The first run that has bound it. */
  readonly by: Attempt;
  outcome?: Known<Outcome>;
  effectSince?: number;
}

/** All runs for one request, due time or hook. */
interface History {
  readonly serves: string;
  readonly attempts: Attempt[];
  /** By content. */
  readonly bindings: Map<string, Binding>;
  /** The keys that the functions of its records have got, by content. */
  readonly keys: Map<string, string>;
  /** An operator has retried it, and so has accepted another state. */
  isRetried?: true;
  /** It has been rejected after an effect, or dropped. */
  end?: Known<{ readonly how: string }>;
}

/** What a run begins with. `stored` is undefined while the actor has no stored state. */
export interface Setting {
  readonly program: Program;
  readonly stored: string | undefined;
  readonly version: number;
  readonly isHook?: boolean;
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
  /** The codes of the failed calls at which the code has never looked. */
  readonly ignoredErrors = new Set<string>();
  readonly #setting: Setting;
  /** Its equal acts. */
  readonly #alike = new Map<string, Act[]>();
  /** Of all requests. */
  readonly #usedKeys: Set<string>;

  constructor(history: History, event: number, setting: Setting, usedKeys: Set<string>) {
    this.#history = history;
    this.#event = event;
    this.#setting = setting;
    this.#usedKeys = usedKeys;
    this.#reads.set(-1, shown(setting.program));
  }

  /** Whether a run for its request has provably had an effect. */
  get hasEffect(): boolean {
    return this.#history.bindings.values().some(({ effectSince }) => effectSince !== undefined);
  }

  get hasCalled(): boolean {
    return this.#acts.length > 0;
  }

  /** Whether two runs for its request have made different calls at one place, which may give a call another id. */
  get hasDrifted(): boolean {
    const { attempts } = this.#history;
    return attempts.some((one) =>
      attempts.some((other) => one.#acts.some((act) => (other.#acts[act.number] ?? act).content !== act.content)),
    );
  }

  /** The code begins a call or a record. */
  begins(event: TraceEvent, what: string, awaits: Step['awaits'], isBareRecord = false): Act {
    const alike = this.#alike.getOrInsertComputed(what, (): Act[] => []);
    const namesakes = alike.length;
    const content = namesakes === 0 ? what : `${what}, for time ${namesakes + 1}`;
    const last = alike.at(-1);
    const firstTry = last?.outcome !== undefined && hasFailed(last.outcome) ? last.firstTry : content;
    const act: Act = {
      attempt: this,
      number: this.#acts.length,
      content,
      firstTry,
      event: event.index,
      awaits,
      ...(isBareRecord && { namesakes }),
    };
    this.#acts.push(act);
    alike.push(act);
    this.#hasOpenCalls ||= awaits !== undefined;
    return act;
  }

  retried(): void {
    this.#history.isRetried = true;
  }

  /** No later run for its request may commit. */
  over({ index }: TraceEvent, how: string): void {
    this.#history.end ??= { how, since: index };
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
    return code === MISMATCH && this.#history.attempts.some((other) => this.#differsFrom(other) || this.#mayDistrust(other));
  }

  /** The code gets the outcome while its run lasts. */
  received(event: TraceEvent, act: Act, outcome: Outcome): void {
    // A typed call turns a result of null into undefined.
    act.outcome = outcome.seen === 'undefined' ? { ...outcome, seen: 'null' } : outcome;
    if (act.awaits === undefined) act.knownSince = event.index;
    if (hasFailed(outcome)) return;
    if (this.#history.bindings.get(act.content)?.effectSince === undefined) return;
    this.#bindEarlier(event, act);
  }

  /** @param isThisCopy no other run has sent the same call. */
  tookEffect(event: TraceEvent, act: Act, isThisCopy: boolean): ViolationDetails | undefined {
    const binding = this.#bind(act);
    if (binding === undefined) return undefined;
    const skipped = isThisCopy && binding.effectSince === undefined ? this.#omitted() : undefined;
    if (skipped !== undefined) {
      return this.#violation(
        event,
        act,
        `waits for ${skipped[0]}, which has had an effect`,
        `${act.content} takes effect`,
        skipped[1].effectSince,
      );
    }
    binding.effectSince ??= event.index;
    if (isThisCopy) this.#bindEarlier(event, act);
    return undefined;
  }

  /**
   * The function of the latest record begins, and will give this.
   * @param storeTroubleMicros a result from before this time may never have reached the store.
   */
  works(
    event: TraceEvent,
    work: Outcome & { readonly returns?: true; readonly key?: string },
    token = 0,
    storeTroubleMicros = -1,
  ): ViolationDetails | undefined {
    const act = this.#acts.at(-1);
    if (act === undefined) return undefined;
    const stored = this.#before(this.#history.bindings.get(act.content)?.outcome);
    if (stored !== undefined || act.work !== undefined) {
      return this.#violation(event, act, 'does not run its function again', 'the function runs', stored?.since);
    }
    const returned = this.#history.attempts
      .map((other) => other.#actOf(act.content))
      .find((one) => one?.returns?.token === token && one.returns.event.at > storeTroubleMicros)?.returns;
    if (returned !== undefined) {
      return this.#violation(event, act, 'does not run a function again that returns', 'the function runs', returned.event.index);
    }
    act.work = work;
    if (work.returns) act.returns = { token, event };
    return work.key === undefined ? undefined : this.#wrongKey(event, act, work.key);
  }

  #wrongKey(event: TraceEvent, act: Act, key: string): ViolationDetails | undefined {
    const earlier = this.#history.keys.get(act.firstTry);
    if (earlier !== undefined)
      return earlier === key ? undefined : this.#violation(event, act, `has the key ${earlier} again`, `it has ${key}`);
    if (this.#usedKeys.has(key)) return this.#violation(event, act, 'has a key of its own', `another record has had ${key}`);
    this.#history.keys.set(act.firstTry, key);
    this.#usedKeys.add(key);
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
    const same = act.work === undefined ? this.#history.attempts.map((other) => other.#actOf(act.content)) : [act];
    const given = same.flatMap((one) => (one?.work !== undefined ? textOf(one.work) : []));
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
      const binding = bindings.get(act.content);
      const stored = this.#before(binding?.outcome);
      if (act.outcome.seen === thrown(MISMATCH) && this.mayFailWith(MISMATCH) && outcome === MISMATCH) return undefined;
      if (act.namesakes !== undefined && stored !== undefined && binding !== undefined && this.#mustDistrust(binding.by)) {
        return mustFail(MISMATCH, `${act.content} has no input, and the state has changed`, stored.since);
      }
      if (act.number >= CALLS_MAX) return mustFail('too-large', `it makes more than ${CALLS_MAX} calls`);
      if (stored !== undefined && textOf(stored) !== textOf(act.outcome)) {
        const expected = `gets ${textOf(stored)} again, since an earlier run has acted on that`;
        return this.#violation(event, act, expected, `it gets ${textOf(act.outcome)}`, stored.since);
      }
    }
    if (this.#rejectedWith !== undefined) return mustFail(this.#rejectedWith, 'one of its calls was rejected with that');
    if (outcome !== 'ok') return undefined;
    const end = this.#before(this.#history.end);
    if (end !== undefined)
      return violationAt(event, `no run for ${serves} succeeds, since it ${end.how}`, ends, undefined, [this.#event, end.since]);
    const [ignored] = this.ignoredErrors;
    if (ignored !== undefined) return mustFail(ignored, 'its code has never looked at a call that has failed');
    const omitted = this.#omitted();
    return omitted && mustFail(MISMATCH, `it omits ${omitted[0]}, which has had an effect`, omitted[1].effectSince);
  }

  /** An effect of an earlier run that this one has not begun. */
  #omitted(): readonly [string, Binding] | undefined {
    const isEarlier = ({ effectSince = this.#event }: Binding): boolean => effectSince < this.#event;
    return this.#history.bindings.entries().find(([content, binding]) => isEarlier(binding) && this.#actOf(content) === undefined);
  }

  #actOf(content: string): Act | undefined {
    return this.#acts.find((act) => act.content === content);
  }

  /** Whether a record without an input that both runs have begun may no longer be the same work. */
  #mayDistrust(other: Attempt): boolean {
    const bare = this.#acts.filter(({ namesakes }) => namesakes !== undefined);
    if (other === this || !bare.some(({ content }) => other.#actOf(content) !== undefined)) return false;
    if (other.#setting.stored !== this.#setting.stored || other.#setting.version !== this.#setting.version) return true;
    const isParallel = other.#acts.some(({ awaits }) => awaits !== undefined);
    return isParallel && bare.some(({ namesakes }) => namesakes !== 0) && this.hasDrifted;
  }

  #mustDistrust(other: Attempt): boolean {
    const before = other.#setting.stored;
    const now = this.#setting.stored;
    return this.#history.isRetried !== true && this.#setting.isHook !== true && before !== undefined && now !== undefined && before !== now;
  }

  #before<T>(known: Known<T> | undefined): Known<T> | undefined {
    return known !== undefined && known.since < this.#event ? known : undefined;
  }

  #differsFrom(other: Attempt): boolean {
    const hasReadOtherwise = [...this.#reads].some(([index, seen]) => (other.#reads.get(index) ?? seen) !== seen);
    return hasReadOtherwise && other.#acts.some(({ number, content }) => this.#acts[number]?.content !== content);
  }

  #bind({ content }: Act): Binding | undefined {
    return this.#bindsOthers ? this.#history.bindings.getOrInsertComputed(content, (): Binding => ({ by: this })) : undefined;
  }

  #bindOutcome(event: TraceEvent, act: Act): void {
    const binding = this.#bind(act);
    if (binding !== undefined && act.outcome !== undefined) binding.outcome ??= { ...act.outcome, since: event.index };
  }

  /** The run has made this call, and so has acted on all that it knew by then. An effect of an earlier run rests only on the calls of that run. */
  #bindEarlier(event: TraceEvent, made: Act): void {
    const { bindings, attempts } = this.#history;
    const others = attempts.filter((other) => other.#event < this.#event);
    const effectSince = bindings.get(made.content)?.effectSince ?? this.#event;
    const isRepeated = effectSince < this.#event || this.#getsStoredRecord(made, others);
    // Any of these may have made it, while the others sent it only as a read, or not at all.
    const makers = others.filter((other) => other.#event < effectSince && other.#actOf(made.content) !== undefined);
    for (const act of this.#acts) {
      if (isRepeated && (makers.length === 0 || makers.some((other) => other.#actOf(act.content) === undefined))) continue;
      if ((act.knownSince ?? made.event) < made.event) this.#bindOutcome(event, act);
    }
  }

  #getsStoredRecord(made: Act, others: readonly Attempt[]): boolean {
    return made.work === undefined && others.some((other) => other.#actOf(made.content)?.work !== undefined);
  }

  #violation(event: TraceEvent, act: Act, expected: string, seen: string, witness?: number): ViolationDetails {
    return violationAt(event, `call ${act.number + 1} of ${this.#history.serves} ${expected}`, seen, undefined, [act.event, witness]);
  }
}

export class Repeats {
  readonly #histories = new Map<string, History>();
  readonly #usedKeys = new Set<string>();

  begin(event: TraceEvent, serves: string, setting: Setting): Attempt {
    const history = this.#histories.getOrInsertComputed(
      serves,
      (): History => ({ serves, attempts: [], bindings: new Map(), keys: new Map() }),
    );
    const attempt = new Attempt(history, event.index, setting, this.#usedKeys);
    history.attempts.push(attempt);
    return attempt;
  }
}
