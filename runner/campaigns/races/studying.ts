/** The serial runs of a study, with the habits that are known so far. */
import { UsageError } from '../../../src/core/usage-error.js';
import type { Fact } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { statusOf } from '../../../src/races/judge/statuses.js';
import { differingPaths } from '../../../src/races/judge/volatile.js';
import type { AppStep, Observation, RequestFacts, Result, Survey } from '../../../src/races/observation.js';
import type { Observed } from '../../../src/races/scenario.js';
import { kindOf, LOG_FILES } from '../../../src/races/sources.js';
import { repetitionsOf, type Serial, serialOf, type Trial } from '../../../src/races/trial.js';
import { SURVEY } from '../../../src/races/trials/survey.js';
import { isReadMethod } from '../../../src/wire/http.js';
import { restlessIn } from './polling.js';
import type { Runs } from './runs.js';

/** Polling seldom meets a request in each of these runs, if the request takes less than this part of its period. */
const PERIOD_SHARE_MAX = 0.5;
const POLLING_SAMPLES = 6;
/** Changes a number of seconds, however it is rounded. */
const TICK_MS = 1_100;
const REASON_LINES_MAX = 10;

export interface Alone {
  readonly request: RequestFacts;
  readonly result: Result;
  readonly state: readonly Fact[];
  readonly steps: readonly AppStep[];
  readonly workerSteps: readonly AppStep[];
  readonly output: readonly string[];
}

export interface Idle {
  readonly survey: Survey;
  readonly steps: readonly AppStep[];
  /** Skips what keeps changing, and what the user ignores. */
  readonly comparer: Comparer;
}

export const withOutput = (message: string, output: readonly string[]): UsageError =>
  new UsageError(
    [message, output.length === 0 ? 'The app has printed nothing.' : 'The app has printed:', ...output.map((line) => `  ${line}`)].join(
      '\n',
    ),
  );

/** Throws UsageError for a run that did not come to its end. */
function observationOf({ observation, mistake, run, output }: Observed, during: string): Observation {
  if (observation !== undefined && run.verdict === 'pass') return observation;
  // A reason has its message twice, the second time with a stack.
  const lines = [...new Set((run.reason ?? run.violations[0]?.seen ?? run.pending.join('; ')).split('\n'))];
  const reason = lines
    .filter((line, at) => at === 0 || !lines[0]?.endsWith(line))
    .slice(0, REASON_LINES_MAX)
    .join('\n');
  throw withOutput(mistake ?? `the service fails ${during}: ${reason}`, output);
}

export function isDoneAtResponse({ messages, durationMs }: Result, steps: readonly AppStep[]): boolean {
  const response = steps.findLastIndex(({ kind }) => kind === 'response');
  return (
    messages.every(({ atMs, isStep }) => !isStep || atMs <= durationMs) && !steps.slice(response + 1).some(({ kind }) => kind === 'disk')
  );
}

export class Studying {
  readonly #runs: Runs;
  readonly #seed: number;
  habits: Habits = { background: [], settleMs: 100, allowsPrompt: true, usesSnapshot: false, reads: [], counters: [], transient: [] };

  constructor(runs: Runs, seed: number) {
    this.#runs = runs;
    this.#seed = seed;
  }

  run(trial: Trial | Serial, nth = 0, habits: Partial<Habits> = {}): Promise<Observed> {
    return this.#runs.observe({ trial, habits: { ...this.habits, ...habits } }, this.#seed + nth);
  }

  /** Watches the service without requests. */
  async idle(): Promise<Idle> {
    const observed = await this.run(SURVEY);
    const survey = observationOf(observed, 'without any request').survey as Survey;
    const { volatile, ignored } = restlessIn(survey);
    const comparer = new Comparer({ volatile, names: [], journals: [], ignored: [...ignored, ...LOG_FILES, ...survey.options.ignore] });
    return { survey, steps: observed.steps, comparer };
  }

  async serial(names: readonly string[], nth = 0): Promise<Observation> {
    return observationOf(
      await this.run(serialOf(names), nth),
      names.length === 0 ? 'after its setup' : `when it gets ${names.join(' and then ')}`,
    );
  }

  /** Finds the signatures of background messages that requests send too: those that come with one request in every run. */
  async learnShared(requests: readonly RequestFacts[], survey: Survey): Promise<void> {
    const { background } = this.habits;
    const periodOf = (signature: string): number => survey.durationMs / survey.messages.filter((one) => one.signature === signature).length;
    const sentBy = async ({ name }: RequestFacts): Promise<readonly string[]> => {
      let always = background;
      for (let nth = 0; nth < POLLING_SAMPLES && always.length > 0; nth++) {
        const { messages = [], durationMs = 0 } = (await this.serial([name], nth)).results[0] ?? {};
        const isSent = (signature: string): boolean => messages.some((one) => one.isStep && one.signature === signature);
        always = always.filter((signature) => isSent(signature) && durationMs < PERIOD_SHARE_MAX * periodOf(signature));
      }
      return always;
    };
    this.habits = { ...this.habits, shared: background };
    const shared = (await Promise.all(requests.map(sentBy))).flat();
    this.habits = { ...this.habits, shared: [...new Set(shared)].sort() };
  }

  /**
   * Starts runs from a snapshot if every request then does what it does after the whole setup. The setup may have put a limit into the memory of
   * the app, which only repetitions show.
   */
  async trySnapshot(all: readonly Alone[]): Promise<void> {
    const courseOf = (result: Result | undefined): string =>
      JSON.stringify([result?.status, result?.messages.flatMap(({ isStep, signature }) => (isStep ? [signature] : []))]);
    const writing = all.filter(({ request }) => !isReadMethod(request.method));
    const limits = async (): Promise<string> => {
      const runs = await Promise.all(writing.map(({ request }) => this.run(repetitionsOf(request.name, this.habits))));
      return JSON.stringify(runs.map(({ observation }) => observation?.results.map(statusOf)));
    };
    const afterSetup = await limits();
    this.habits = { ...this.habits, usesSnapshot: true };
    const again = await Promise.all(all.map(({ request }) => this.run(serialOf([request.name]))));
    const isAlike = all.every(({ result }, at) => courseOf(again[at]?.observation?.results[0]) === courseOf(result));
    const usesSnapshot = isAlike && (await limits()) === afterSetup;
    this.habits = { ...this.habits, usesSnapshot };
  }

  /** Whether a request changes existing data only the first time, as a link that works once does. A cache or a journal is not used up. */
  async usesUp({ request: { name }, state }: Alone, base: readonly Fact[], comparer: Comparer): Promise<boolean> {
    const replaced = comparer.minus(base, state).map(([source]) => source);
    if (replaced.length === 0) return false;
    const again = comparer.differing(state, (await this.serial([name, name])).state);
    return replaced.some((source) => !again.includes(source));
  }

  /** The fields of GET responses that count time since this request, such as a remaining TTL. */
  async tickingAfter({ request: { name }, state }: Alone): Promise<readonly string[]> {
    if (this.habits.reads.length === 0 || this.habits.reads.includes(name)) return [];
    const readsAfter = async (recoveryMs: number): Promise<readonly Fact[]> =>
      (await this.run({ ...serialOf([name]), recoveryMs })).observation?.state.filter(([source]) => kindOf(source) === 'read') ?? [];
    const later = await readsAfter(TICK_MS);
    const paths = differingPaths(state, later);
    return paths.length === 0 ? [] : differingPaths(later, await readsAfter(2 * TICK_MS)).filter((path) => paths.includes(path));
  }

  async alone(request: RequestFacts): Promise<Alone> {
    const { results, state } = await this.serial([request.name]);
    const { steps, workerSteps, output } = await this.run(serialOf([request.name]));
    return { request, result: results[0] as Result, state, steps, workerSteps, output };
  }
}
