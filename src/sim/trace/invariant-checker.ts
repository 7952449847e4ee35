/** Runs the checkers of a scenario's invariants over a trace, during a run or over a stored one. */
import { type Checker, idsOf, type Invariant, type ViolationDetails } from '../../core/invariant.js';
import type { FailedCheck } from '../../core/failure-identity.js';
import type { Micros } from '../../core/ports.js';
import type { Case, Caveat, Judgement, Violation } from '../../core/run.js';
import type { TraceEvent } from '../../core/trace.js';
import { UsageError } from '../../core/usage-error.js';
import { EventBatch } from './event-batch.js';

/**
 * Subscribers by event type, computed once for each type. Most events are packets, which few checkers read, so many checkers cost little
 * more than a few.
 */
export class Subscribers<Member extends { readonly eventTypes: readonly string[] | undefined }> {
  /** Those that read every type. */
  readonly #ofAll: Member[] = [];
  readonly #byType = new Map<string, Member[]>();

  constructor(members: readonly Member[]) {
    for (const member of members) {
      if (member.eventTypes === undefined) this.#ofAll.push(member);
      for (const type of member.eventTypes ?? this.#byType.keys()) {
        const subscribers = this.#byType.get(type);
        if (subscribers === undefined) this.#byType.set(type, [...this.#ofAll, member]);
        // A member may list a type twice.
        else if (subscribers[subscribers.length - 1] !== member) subscribers.push(member);
      }
    }
  }

  /** In the order in which the members were given. */
  of(type: string): readonly Member[] {
    return this.#byType.get(type) ?? this.#ofAll;
  }
}

/** The longest time of a message without faults. Undefined where messages wait for each other or get lost. */
export function messageMicrosOf({ network, quantumMicros }: Pick<Case, 'network' | 'quantumMicros'>): Micros | undefined {
  const { latencyMicrosMax, jitterMicros, tailOneIn, tailMicros, bytesPerSecond, lossPerMille = 0, connectionsMax = 0 } = network;
  if (bytesPerSecond > 0 || lossPerMille > 0 || connectionsMax > 0) return undefined;
  return latencyMicrosMax + jitterMicros + (tailOneIn > 0 ? tailMicros : 0) + quantumMicros;
}

interface Entry {
  readonly invariant: Invariant;
  readonly checker: Checker;
  readonly eventTypes: readonly string[] | undefined;
  judgement: Judgement;
  isIdle: boolean;
  isExercised: boolean;
}

/** Describes what a checker returned, if that is no violation. */
function wrongResult(result: unknown): string | undefined {
  if (result === null) return 'null';
  if (typeof result !== 'object') return `a ${typeof result}`;
  return 'then' in result ? 'a promise, but it must not be async' : undefined;
}

export class InvariantChecker {
  readonly violations: Violation[] = [];
  /** How often each check of the scenario's own code has held. */
  readonly statedChecks = new Map<string, number>();
  /** The types of all events so far. Collected only if a valid entry of `eventTypes` could hide a misspelled one. */
  readonly seenTypes: Set<string> | undefined;
  readonly #checkers: readonly Entry[];
  /** Takes the events to the checkers: at once, or later. */
  readonly #route: Subscribers<Entry> | EventBatch;
  readonly #goesPast: ((failure: FailedCheck) => boolean) | undefined;

  /**
   * With a batch of more than one event, each checker sees that many in a row. Its code and data then stay in the processor cache, which saves
   * much time where there are many checkers. A violation is found up to a batch late.
   */
  constructor(
    invariants: readonly Invariant[],
    knobs: Readonly<Record<string, number>>,
    batch = 1,
    messageMicros?: Micros,
    goesPast?: (failure: FailedCheck) => boolean,
    withinBudget = true,
  ) {
    this.#goesPast = goesPast;
    this.#checkers = invariants.map((invariant) => ({
      invariant,
      checker: invariant.start(knobs, messageMicros, withinBudget),
      eventTypes: invariant.eventTypes,
      judgement: 'unknown',
      isIdle: invariant.allowsNoEvents !== true && (invariant.eventTypes?.length ?? 0) > 0,
      isExercised: false,
    }));
    this.seenTypes = this.#checkers.some(({ isIdle, eventTypes = [] }) => isIdle && eventTypes.length > 1) ? new Set() : undefined;
    this.#route = batch === 1 ? new Subscribers(this.#checkers) : new EventBatch(batch);
  }

  /** Passes an event to every checker of its type whose invariant still holds. */
  observe(event: TraceEvent): void {
    this.seenTypes?.add(event.body.type);
    const route = this.#route;
    if (route instanceof Subscribers) for (const entry of route.of(event.body.type)) this.#check(entry, event);
    else if (route.add(event)) this.catchUp();
  }

  held(name: string, times: number): void {
    this.statedChecks.set(name, (this.statedChecks.get(name) ?? 0) + times);
  }

  /** Passes the events that wait. */
  catchUp(): void {
    const batch = this.#route;
    if (batch instanceof Subscribers || batch.isEmpty) return;
    try {
      for (const entry of this.#checkers) for (const event of batch.of(entry.eventTypes)) this.#check(entry, event);
    } finally {
      batch.clear();
    }
  }

  /** Final checks of a complete run. Beyond the fault budget, `eventually` invariants are not checked. */
  finish(withinBudget: boolean): void {
    this.catchUp();
    for (const entry of this.#checkers) {
      if (entry.judgement === 'violated') continue;
      if (entry.invariant.kind === 'eventually' && !withinBudget) continue;
      const result = entry.checker.finish?.();
      if (result === undefined) entry.judgement = 'holds';
      else if (result !== 'unknown') this.#broken(entry, 'finish', result);
    }
  }

  /** Why the run must not pass although nothing is violated. */
  undecided(): string | undefined {
    return this.#checkers.find(({ invariant, judgement }) => judgement === 'unknown' && invariant.whenUnknown !== undefined)?.invariant
      .whenUnknown;
  }

  caveats(): Caveat[] {
    return this.#checkers.flatMap(({ checker, judgement }) => (judgement === 'holds' ? (checker.caveats?.() ?? []) : []));
  }

  /** The invariants that say themselves whether they had anything to judge, with the reason if they had not. */
  judged(): (readonly [id: string, whyIdle: string | undefined])[] {
    const reporting = this.#checkers.filter(({ checker, judgement }) => checker.whyIdle !== undefined && judgement !== 'violated');
    return reporting.map(({ invariant, checker }) => [invariant.id, checker.whyIdle?.()]);
  }

  judgements(): Record<string, Judgement> {
    const ofEntry = ({ invariant, judgement }: Entry): (readonly [string, Judgement])[] =>
      idsOf(invariant).map((id) => {
        // The other rows of a violated invariant have not seen the whole run.
        const isOtherRow = judgement === 'violated' && invariant.rows !== undefined && !this.violations.some((one) => one.invariant === id);
        return [id, isOtherRow ? 'unknown' : judgement];
      });
    return Object.fromEntries(this.#checkers.flatMap(ofEntry));
  }

  /** Ids of the invariants that expect events and got none. */
  idle(): string[] {
    return this.#checkers.filter(({ isIdle }) => isIdle).map(({ invariant }) => invariant.id);
  }

  /** Ids of the invariants that had nothing to check. */
  unexercised(): string[] {
    return this.#checkers.flatMap(({ invariant, checker, isExercised: hadEvent, judgement }) => {
      if (judgement === 'violated') return [];
      const isExercised = hadEvent && (checker.isExercisedBy !== undefined || checker.comparisons !== 0);
      return idsOf(invariant).filter((id) => !(id === invariant.id ? isExercised : (checker.exercisedRows?.has(id) ?? isExercised)));
    });
  }

  #check(entry: Entry, event: TraceEvent): void {
    if (!entry.isExercised) {
      entry.isIdle = false;
      entry.isExercised = entry.checker.isExercisedBy?.(event) ?? true;
    }
    if (entry.judgement === 'violated') return;
    const violation = entry.checker.observe(event);
    if (violation !== undefined) this.#broken(entry, 'observe', violation);
  }

  #broken(entry: Entry, method: keyof Checker, violation: ViolationDetails): void {
    const wrong = wrongResult(violation);
    if (wrong !== undefined) {
      throw new UsageError(
        `invariant '${entry.invariant.id}': ${method} returned ${wrong}; return { expected, seen, atMicros, nodes, event }, or undefined`,
      );
    }
    const { id, statement, spec } = entry.invariant;
    const failure = { invariant: id, ...violation };
    // Stated checks decide that themselves, since only some can go on.
    if (idsOf(entry.invariant).includes(failure.invariant) && this.#goesPast?.(failure) === true) return;
    entry.judgement = 'violated';
    this.violations.push({
      invariant: id,
      statement,
      ...violation,
      ...(spec === undefined ? {} : { spec }),
    });
  }
}
