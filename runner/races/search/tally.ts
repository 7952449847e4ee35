/** What a search has tried, left out and excused so far. */
import type { Participant, RacesReport, RuleChecks } from '../report/races-report.js';
import type { Caveat } from '../../../src/core/run.js';
import { groupedBy } from '../../../src/races/judge/paths.js';
import { recordsOf, type Rules } from '../../../src/races/judge/rules.js';
import { kindOf } from '../../../src/races/sources.js';
import { pollSource } from '../../../src/races/tolerances/polls.js';
import { labelOfCounter } from '../../../src/races/stores/lookup.js';
import { OPTIONAL_KINDS } from '../../../src/races/trials/lookup.js';
import { EVERY_REQUEST } from '../running/app-memory.js';
import type { Lane } from '../running/lane.js';
import type { Study } from '../study/study.js';
import { joinedChecks } from './declared-rules.js';
import type { Knowledge, TrialSummary } from './trial-runner.js';

export type Explored = Pick<
  RacesReport,
  'tried' | 'requestsLeftOut' | 'rules' | 'participants' | 'notTried' | 'notCompared' | 'excuses' | 'notes' | 'caveats'
> & {
  /** There are requests that should write, and none changes anything that is compared. */
  readonly hasNoEffect?: true;
  /** See `Study.uncompared`. */
  readonly uncompared?: readonly string[];
};

export const untestedId = (count: string): string => `races/untested/${count}`;

const distinct = (lines: readonly string[]): readonly string[] => [...new Set(lines)];

const firstOfEach = <T>(all: readonly T[], keyOf: (one: T) => string): readonly T[] =>
  [...groupedBy(all, keyOf).values()].flatMap((same) => same.slice(0, 1));

function notComparedIn({ profiles, habits, skipped }: Study, rules: Rules, unmatched: readonly string[]): readonly string[] {
  const { volatile, names, ignored, times, polls = [] } = rules;
  const messages = profiles.flatMap(({ result }) => result.messages);
  const records = recordsOf(rules).map(({ path }) => path.replace(/\.(?:value|expires)$/, ''));
  const all = [
    ...ignored.filter((path) => !unmatched.includes(path)),
    ...polls.map(({ source }) => pollSource(source)),
    ...skipped.map(({ what }) => what),
    ...messages.filter(({ leavesNoState }) => leavesNoState === true).map(({ text }) => text),
    ...habits.counters.map(labelOfCounter),
    ...volatile.filter((path) => !names.includes(path) && kindOf(path) !== 'response' && !path.includes(pollSource(''))),
    ...(times?.jittered ?? []).map((path) => `${path} (within a day)`),
    ...records.filter((path) => !ignored.includes(path)).map((path) => `${path} (after a rejection or interruption)`),
  ];
  return all;
}

function notesOnSpeed({ memory: { cold } }: Lane): readonly string[] {
  const all = cold.get(EVERY_REQUEST);
  if (all !== undefined) return [`Every trial starts the app again, because ${all}`];
  const byReason = groupedBy([...cold.keys()], (name) => cold.get(name) ?? '');
  return [...byReason].map(([why, names]) => `Trials of ${names.join(', ')} start the app again, because ${why}`);
}

/** Adds up the trials of participants with one name. */
export function joinedParticipants(all: readonly Participant[]): readonly Participant[] {
  return [...groupedBy(all, ({ name }) => name)].map(([name, same]) => {
    const byKind = groupedBy(
      same.flatMap(({ trials }) => Object.entries(trials)),
      ([tried]) => tried,
    );
    return {
      name,
      trials: Object.fromEntries([...byKind].map(([tried, some]) => [tried, some.reduce((sum, [, count]) => sum + count, 0)])),
    };
  });
}

export class Tally {
  readonly notTried = new Set<string>();
  readonly #counts = { pairs: 0, interleavings: 0, onTwoInstances: 0, limits: 0, crashPoints: 0, lostResponses: 0, triples: 0 };
  readonly #kinds: Record<string, number> = {};
  /** The trials that have tested nothing, by the name of their count. */
  readonly #untested = new Map<string, number>();
  readonly #participants: Participant[] = [];
  #rules: readonly RuleChecks[] = [];
  readonly #excuses = new Map<string, Explored['excuses'][number]>();

  count(name: string, added: number): void {
    const counts = this.#countsWith(name);
    counts[name] = (counts[name] ?? 0) + added;
  }

  add({ counts, untested, participants = [], rules = [], excuses, notTried }: TrialSummary): void {
    this.#rules = joinedChecks([...this.#rules, ...rules]);
    for (const [name, tried] of participants) this.#participants.push({ name, trials: { [tried]: 1 } });
    for (const name of counts) this.count(name, 1);
    for (const name of untested) this.#untested.set(name, (this.#untested.get(name) ?? 0) + 1);
    for (const what of notTried) this.notTried.add(what);
    for (const excuse of excuses) this.#excuses.set(excuse.what, { ...excuse, trials: (this.#excuses.get(excuse.what)?.trials ?? 0) + 1 });
  }

  /** @param scopes none if the search was stopped before the end of a study */
  report(lane: Lane, scopes: readonly { readonly study: Study; readonly knowledge: Knowledge }[]): Explored {
    const { counts, caveats, ignored } = lane.runs;
    const studies = scopes.map(({ study }) => study);
    const profiles = firstOfEach(
      studies.flatMap((study) => study.profiles),
      ({ name }) => name,
    );
    const skipped = firstOfEach(
      studies.flatMap((study) => study.skipped),
      ({ what }) => what,
    );
    const ofStudies = firstOfEach(
      studies.flatMap((study) => study.caveats),
      ({ id }) => id,
    );
    const repeated = profiles.filter((one) => one.isRepeated && !one.hasIdempotencyKey && !one.isRetried).map(({ name }) => name);
    // A count of 0 would say that the kind did not apply.
    const kinds = Object.fromEntries(Object.entries(this.#kinds).filter(([name, trials]) => trials > 0 || !this.#untested.has(name)));
    const writers = studies.flatMap((study) => study.writers);
    return {
      ...(writers.length > 0 && !writers.some(({ isVisible }) => isVisible) && { hasNoEffect: true }),
      uncompared: distinct(studies.flatMap(({ uncompared }) => uncompared)),
      tried: { requests: profiles.length, ...this.#counts, kinds, runs: counts.cold + counts.warm, warmRuns: counts.warm },
      ...(this.#rules.length > 0 && { rules: this.#rules }),
      participants: joinedParticipants([...profiles.map(({ name }) => ({ name, trials: {} })), ...this.#participants]),
      notTried: distinct([...studies.flatMap(({ notTried }) => notTried), ...this.notTried]),
      notCompared: distinct(scopes.flatMap(({ study, knowledge }) => notComparedIn(study, knowledge.comparer.rules, ignored.unmatched))),
      excuses: [...this.#excuses.values(), ...skipped],
      notes: [
        ...(repeated.length === 0 ? [] : [`A retry after a lost response does these twice: ${repeated.join(', ')}`]),
        ...distinct(studies.flatMap(({ notes }) => notes)),
        ...notesOnSpeed(lane),
      ],
      caveats: [...caveats.all(), ...ofStudies, ...this.#littleTested(), ...this.#littleChecked()].map(({ id, text }) => ({
        id,
        text,
      })),
    };
  }

  #countsWith(name: string): Record<string, number> {
    return OPTIONAL_KINDS.includes(name) ? this.#kinds : this.#counts;
  }

  #littleChecked(): readonly Caveat[] {
    return this.#rules
      .filter(({ trials, unchecked }) => unchecked >= trials)
      .map(({ name, trials, unchecked, why }) => ({
        id: `races/unchecked/${name}`,
        text: `The rule '${name}' could not be checked in ${unchecked} of ${unchecked + trials} trials${why === undefined ? '' : `: ${why}`}. Let it read the stores directly.`,
      }));
  }

  /** A caveat for each kind of which at least half of the trials have tested nothing. */
  #littleTested(): readonly Caveat[] {
    return [...this.#untested].flatMap(([name, untested]) => {
      const tested = this.#countsWith(name)[name] ?? 0;
      if (untested < tested) return [];
      const trials = OPTIONAL_KINDS.includes(name) ? `${name} trials` : name.replace(/[A-Z]/, (letter) => ` ${letter.toLowerCase()}`);
      const remedy =
        "Let tokens and signatures last longer or make them in a function of 'requests', and raise the app's timeouts in 'env'.";
      const text = `${untested} of ${untested + tested} ${trials} tested nothing; "not tried" says why. ${remedy}`;
      return [{ id: untestedId(name), text }];
    });
  }
}
