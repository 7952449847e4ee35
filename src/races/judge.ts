/** Judges the outcome of a concurrent or interrupted trial by the outcomes of serial ones. */
import { canonical } from '../core/trace.js';
import { Comparer } from './comparer.js';
import type { Fact, Message, Observation, Outcome, Result, Sent, Serial, Trial } from './plan.js';
import { keySource, kindOf, namesTable, responseSource } from './sources.js';
import { isAccepted, isConflict, isRejected, statusOf } from './statuses.js';
import { neverExpires } from './stores.js';

/** An outbox or a job table may record in these that work was interrupted. */
const ATTEMPT_FIELDS = ['attempts', 'attempt_count', 'attemptCount', 'retries', 'retry_count', 'retryCount', 'last_error', 'lastError'];

export const PROBLEMS = {
  state: { level: 'error', says: 'left a state that no serial order leaves' },
  status: { level: 'error', says: 'got statuses that no serial order gets' },
  'no-response': { level: 'error', says: 'got no response' },
  'half-done': { level: 'error', says: 'left a state that is neither done nor not done' },
  'lost-after-response': { level: 'error', says: 'was acknowledged, and its work was lost' },
  retry: { level: 'error', says: 'was retried, and is then done neither once nor twice' },
  'retry-blocked': { level: 'error', says: 'then blocked its own retry' },
  repeated: { level: 'error', says: 'had its effect twice' },
  body: { level: 'warning', says: 'got a body that fits no serial order' },
  bodies: { level: 'warning', says: 'got bodies that each fit a serial order, but not the same one' },
  rejected: { level: 'warning', says: 'failed without an effect, with a status that does not ask for a retry' },
  recorded: { level: 'warning', says: 'got a rejection, and left data that no serial order writes' },
  'repaired-by-retry': { level: 'warning', says: 'stays half done until it is retried' },
  'retry-fails': { level: 'warning', says: 'is done, but its retry got an error status that no serial order gets' },
  'lost-ttl': { level: 'warning', says: 'left a Redis key without its TTL, even after a retry' },
} as const;

export type Problem = keyof typeof PROBLEMS;

export interface Baseline {
  readonly serial: Serial;
  /** With different seeds. */
  readonly outcomes: readonly Outcome[];
}

export interface Objection {
  readonly problem: Problem;
  /** The outcome that is wrong: that of the trial, or of its retry. */
  readonly outcome: Outcome;
  /** What it was compared with. */
  readonly expected: readonly Baseline[];
  /** If requests got a conflict that no serial order gets: the serial runs without them. */
  readonly withoutRejected?: readonly Baseline[];
  /** The sources that are wrong, if the others do not matter. */
  readonly sources?: readonly string[];
}

function orders<T>(items: readonly T[]): readonly (readonly T[])[] {
  if (items.length <= 1) return [items];
  return items.flatMap((first, at) => orders(items.toSpliced(at, 1)).map((rest) => [first, ...rest]));
}

const subsets = <T>(items: readonly T[]): readonly (readonly T[])[] =>
  Array.from({ length: 2 ** items.length }, (_, mask) => items.filter((_item, at) => (mask >> at) % 2 === 1));

const distinct = (serials: readonly Serial[]): readonly Serial[] => [...new Map(serials.map((one) => [canonical(one), one])).values()];

export const serialOf = (names: readonly string[], before: readonly string[] = []): Serial => ({
  kind: 'serial',
  before,
  sent: names.map((name) => ({ name })),
  instances: 1,
});

/** The serial trials whose outcomes a trial may have. `all` begins with `usual`. Most outcomes equal one of these, which saves running the others. */
export function baselinesOf(trial: Trial, allowsPrompt: boolean): { usual: readonly Serial[]; all: readonly Serial[] } {
  const { kind, before, sent, instances } = trial;
  const plain = (some: readonly Sent[]): Serial =>
    serialOf(
      some.map(({ name }) => name),
      before,
    );
  if (kind === 'serial') return { usual: [plain(sent.slice(1))], all: [plain(sent.slice(1))] };
  if (kind !== 'concurrent') {
    const { recoveryMs, worker } = trial.kind === 'kill' || trial.kind === 'lose' ? trial : {};
    const usual = [[], sent, [...sent, ...sent]].map(
      (some): Serial => ({ ...plain(some), ...(recoveryMs !== undefined && { recoveryMs }) }),
    );
    // A restart may lose memory without any fault of the request.
    const restarted = usual.flatMap((one) =>
      [0, 1]
        .filter((count) => count <= one.sent.length)
        .map((restartAfter) => ({ ...one, restartAfter, ...(worker !== undefined && { worker }) })),
    );
    return { usual, all: distinct([...usual, plain(sent), ...(kind === 'kill' ? restarted : [])]) };
  }
  const placed = (some: readonly Sent[]): Serial => ({
    ...plain(some),
    instances,
    sent: some.map(({ name, isSecond }) => ({ name, ...(isSecond && { isSecond }) })),
  });
  const usual = distinct([sent.toReversed(), ...orders(sent)].map(plain));
  // Two tokens of the same second are equal.
  const prompt = allowsPrompt ? orders(sent).map((order): Serial => ({ ...placed(order), isPrompt: true })) : [];
  return { usual, all: distinct([...usual, ...prompt, ...subsets(sent).flatMap(orders).map(placed)]) };
}

/** The serial trials that a saved case is compared with, each with its number of seeds. Two show what a changed service generates. */
export function samplesOfCase(trial: Trial, allowsPrompt: boolean): readonly (readonly [serial: Serial, seeds: number])[] {
  const { usual, all } = baselinesOf(trial, allowsPrompt);
  return all.map((serial, at) => [serial, at < usual.length ? 2 : 1]);
}

const namesOf = (some: readonly { readonly name: string }[]): string =>
  some
    .map(({ name }) => name)
    .sort()
    .join('\n');
const statusFacts = (results: readonly Result[]): readonly Fact[] => results.map((one) => [`status ${one.name}`, statusOf(one)]);
const withBody = ({ name, body }: Result): Fact => [responseSource(name), body];
const without = (facts: readonly Fact[], isLeftOut: (source: string) => boolean): readonly Fact[] =>
  facts.filter(([source]) => !isLeftOut(source));

function mayWrite({ isWrite, protocol, keys, text }: Message, source: string): boolean {
  if (!isWrite) return false;
  if (protocol === 'redis') return keys.some((key) => keySource(key) === source);
  return namesTable(text, source);
}

class Judge {
  readonly #comparer: Comparer;
  readonly #baselines: readonly Baseline[];

  constructor(comparer: Comparer, baselines: readonly Baseline[]) {
    this.#comparer = comparer;
    this.#baselines = baselines;
  }

  concurrent(outcome: Outcome): Objection | undefined {
    const { results, state } = outcome;
    const expected = this.#of(results);
    const object = (problem: Problem): Objection => ({ problem, outcome, expected });
    const strictly = this.#bodies(results, state, []);
    if (strictly !== 'other') return strictly === 'equal' ? undefined : object(strictly);
    // A rejected request counts as never sent, if it has left nothing behind.
    const rejections = subsets(results.filter(isRejected))
      .slice(1)
      .flatMap((rejected) => {
        const bodies = this.#bodies(
          results.filter((one) => !rejected.includes(one)),
          state,
          this.#comparer.rules.journals,
        );
        if (bodies === 'other') return [];
        return [rejected.every(isConflict) ? bodies : 'rejected'] as const;
      });
    if (rejections.includes('equal')) return undefined;
    const [mildest] = rejections.filter((one) => one !== 'equal');
    if (mildest !== undefined) return object(mildest);
    if (results.some(({ status }) => status === 0)) return object('no-response');
    if (this.#any(results, (other) => this.#comparer.isEqual(state, other.state))) return object('status');
    const accepted = results.filter((one) => !isConflict(one));
    const isUsual = this.#any(results, (other) => this.#comparer.isEqual(statusFacts(results), statusFacts(other.results)));
    if (accepted.length === results.length || isUsual) return object('state');
    // Serial runs never show this rejection, so they cannot show where the service records it.
    const records = [...this.#comparer.rules.journals, ...this.#unwrittenInTurn(state)];
    return { ...object(this.#bodies(accepted, state, records) === 'other' ? 'state' : 'recorded'), withoutRejected: this.#of(accepted) };
  }

  interrupted({ retry, ...first }: Observation): Objection | undefined {
    const once = first.results;
    // No service can make a call and a commit atomic. The retry shows whether it copes.
    const isCall = (source: string): boolean => kindOf(source) === 'call';
    const [isUndone, isDone] = [this.#isAfter(first, [], isCall), this.#isAfter(first, once, isCall)];
    const object = (problem: Problem): Objection => ({ problem, outcome: first, expected: [...this.#of([]), ...this.#of(once)] });
    const isAcknowledged = once.some(isAccepted);
    if (!isDone && isUndone && isAcknowledged) return object('lost-after-response');
    const ofRetry = retry && this.#retried(first, retry);
    if (isDone || isUndone || ofRetry?.problem === 'retry-blocked') return ofRetry;
    const isRepaired = retry !== undefined && this.#isAfter(retry, once, this.#cachedBetween(first, retry));
    return object(isRepaired && !isAcknowledged ? 'repaired-by-retry' : 'half-done');
  }

  #retried(first: Outcome, retry: Outcome): Objection | undefined {
    const [once, twice] = [retry.results, [...retry.results, ...retry.results]];
    const object = (problem: Problem): Objection => ({ problem, outcome: retry, expected: [...this.#of(once), ...this.#of(twice)] });
    const failure = once.find((one) => !isAccepted(one));
    const isUsual =
      failure === undefined ||
      [once, twice].some((done) => this.#any(done, ({ results }) => statusOf(results.at(-1)) === statusOf(failure)));
    if (failure !== undefined && (failure.status === 0 || isConflict(failure))) {
      const isLock = (source: string): boolean =>
        kindOf(source) === 'redis' && ![[], once].some((done) => this.#any(done, ({ state }) => state.some(([one]) => one === source)));
      // A conflict may also be the usual response to work that is done already.
      if (this.#isAfter(retry, once, isLock) ? !isUsual : this.#isAfter(retry, [], isLock)) return object('retry-blocked');
    }
    const isCached = this.#cachedBetween(first, retry);
    if (![once, twice].some((done) => this.#isAfter(retry, done, isCached))) return object('retry');
    return isUsual ? this.#lostTtl(retry) : object('retry-fails');
  }

  /** Reading the state before the retry fills caches, which serial runs do not. Such reads stay as they were although the stores change. */
  #cachedBetween(first: Outcome, retry: Outcome): (source: string) => boolean {
    const changed = this.#comparer.differing(first.state, retry.state);
    const hasStored = changed.some((source) => !['read', 'call'].includes(kindOf(source)));
    return (source) => hasStored && kindOf(source) === 'read' && !changed.includes(source);
  }

  /** Whether a serial run of these requests leaves this state. */
  #isAfter({ state }: Outcome, done: readonly Result[], isLeftOut: (source: string) => boolean): boolean {
    return this.#any(done, (other) =>
      this.#fits(without(state, isLeftOut), without(other.state, isLeftOut), this.#comparer.rules.journals, [], []),
    );
  }

  /** One request twice in turn, with one idempotency key. */
  repeated(outcome: Outcome): Objection | undefined {
    const once = outcome.results.slice(1);
    const stored = ({ state }: Outcome): readonly Fact[] =>
      without(state, (source) => kindOf(source) === 'read' || this.#comparer.rules.journals.includes(source));
    const isOnce = this.#any(once, (other) => this.#comparer.isEqual(stored(outcome), stored(other)));
    return isOnce ? undefined : { problem: 'repeated', outcome, expected: this.#of(once) };
  }

  /** A rate limit may count an interrupted request, but its counter must still expire. */
  #lostTtl(outcome: Outcome): Objection | undefined {
    const expected = this.#of(outcome.results);
    const serial = expected.flatMap(({ outcomes }) => outcomes.flatMap(({ state }) => state));
    const alwaysExpires = (source: string): boolean => {
      const facts = serial.filter(([one]) => one === source);
      return facts.length > 0 && !facts.some(neverExpires);
    };
    const sources = this.#comparer
      .compared(outcome.state)
      .filter(neverExpires)
      .map(([source]) => source)
      .filter((source) => this.#comparer.rules.journals.includes(source) && alwaysExpires(source));
    return sources.length === 0 ? undefined : { problem: 'lost-ttl', outcome, expected, sources };
  }

  /** The tables, keys and files of a state that no serial run changes, not even for a moment. */
  #unwrittenInTurn(state: readonly Fact[]): readonly string[] {
    const serial = this.#baselines.flatMap(({ outcomes }) => outcomes);
    const changed = new Set(serial.flatMap((one) => this.#comparer.differing(serial[0]?.state ?? [], one.state)));
    const messages = serial.flatMap(({ results }) => results.flatMap((result) => result.messages));
    return [...new Set(state.map(([source]) => source))].filter(
      (source) => !['call', 'read'].includes(kindOf(source)) && !changed.has(source) && !messages.some((one) => mayWrite(one, source)),
    );
  }

  #of(results: readonly Result[]): readonly Baseline[] {
    return this.#baselines.filter(({ serial }) => namesOf(serial.sent) === namesOf(results));
  }

  #any(results: readonly Result[], fits: (other: Outcome) => boolean): boolean {
    return this.#of(results).some(({ outcomes }) => outcomes.some(fits));
  }

  /** Whether states are equal, each together with further facts. Where journals differ, reads may too, since they can show a journal. */
  #fits(
    state: readonly Fact[],
    other: readonly Fact[],
    journals: readonly string[],
    own: readonly Fact[],
    others: readonly Fact[],
  ): boolean {
    const hasAttempts = journals.length > 0 && this.#comparer.differing(state, other).some((source) => journals.includes(source));
    const isLeftOut = (source: string): boolean => hasAttempts && (journals.includes(source) || kindOf(source) === 'read');
    return this.#comparer.isEqual([...without(state, isLeftOut), ...own], [...without(other, isLeftOut), ...others]);
  }

  /** How well the bodies fit the serial outcomes that have this state and these statuses. `other` if there is none. */
  #bodies(results: readonly Result[], state: readonly Fact[], journals: readonly string[]): 'equal' | 'bodies' | 'body' | 'other' {
    const fitsWith = (own: readonly Result[], choices: (other: Outcome) => readonly (readonly Result[])[]): boolean =>
      this.#any(results, (other) =>
        choices(other).some((chosen) =>
          this.#fits(
            state,
            other.state,
            journals,
            [...statusFacts(results), ...own.map(withBody)],
            [...statusFacts(other.results), ...chosen.map(withBody)],
          ),
        ),
      );
    if (fitsWith(results, (other) => [other.results])) return 'equal';
    if (!fitsWith([], () => [[]])) return 'other';
    return results.every((result) => fitsWith([result], (other) => other.results.map((one) => [one]))) ? 'bodies' : 'body';
  }
}

/** Undefined if the outcome is acceptable. */
export function judge(trial: Trial, observation: Observation, baselines: readonly Baseline[], comparer: Comparer): Objection | undefined {
  const own = new Judge(comparer, baselines);
  if (trial.kind === 'serial') return own.repeated(observation);
  if (trial.kind === 'concurrent') return own.concurrent(observation);
  const ignored = [...comparer.rules.ignored, ...ATTEMPT_FIELDS.map((field) => `*.${field}`)];
  return new Judge(new Comparer({ ...comparer.rules, ignored }), baselines).interrupted(observation);
}
