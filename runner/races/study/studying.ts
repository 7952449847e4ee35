/** The serial runs of a study, with the habits that are known so far. */
import { UsageError } from '../../../src/core/usage-error.js';
import type { Fact } from '../../../src/races/facts.js';
import type { Habits } from '../../../src/races/habits.js';
import { differingPaths } from '../../../src/races/judge/changes.js';
import { Comparer } from '../../../src/races/judge/comparer.js';
import { setEpoch } from '../../../src/races/judge/epoch.js';
import { unique } from '../../../src/races/judge/paths.js';
import {
  type AppStep,
  type Message,
  type Observation,
  type RequestFacts,
  type Result,
  sentAfterResponse,
  type Survey,
} from '../../../src/races/observation.js';
import { type Plan, planFor, sampleOf } from '../../../src/races/plan.js';
import { exceedsLimit } from '../../../src/races/service/client.js';
import { kindOf } from '../../../src/races/sources.js';
import { restlessIn } from '../../../src/races/tolerances/random-values.js';
import { type Serial, serialOf, type Trial } from '../../../src/races/trial.js';
import { SURVEY } from '../../../src/races/trials/survey.js';
import type { Lane } from '../running/lane.js';
import type { PlannedRun, RunResult } from '../running/planned-run.js';
import { SETTLE_MS } from './polling.js';

/** Polling seldom meets a request in each of these runs, if the request takes less than this part of its period. */
const PERIOD_SHARE_MAX = 0.5;
const POLLING_SAMPLES = 6;
/** Changes a number of seconds, however it is rounded. */
const TICK_MS = 1_100;
const REASON_LINES_MAX = 10;

export const FIRST_HABITS: Habits = {
  background: [],
  namesOperations: true,
  isBeforeSurvey: true,
  settleMs: SETTLE_MS,
  allowsPrompt: true,
  usesSnapshot: false,
  reads: [],
  counters: [],
  transient: [],
};

export interface Alone extends RunResult {
  readonly request: RequestFacts;
  readonly result: Result;
  readonly state: readonly Fact[];
}

/** Whether it gets another chance after earlier requests of its HAR file. */
export const hasEarlier = ({ request }: Alone): boolean => (request.earlier ?? []).length > 0;

export interface How extends Partial<Pick<PlannedRun, 'nth' | 'isCold'>> {
  readonly habits?: Partial<Habits>;
}

export interface Idle {
  readonly survey: Survey;
  readonly steps: readonly AppStep[];
  /** Skips what keeps changing, and what the user ignores. */
  readonly comparer: Comparer;
  /** The steps that the app has sent without any request, including those before its warm-up. */
  readonly unprompted: readonly Message[];
}

/** A caveat may name what the simulator has refused, and the app has turned into an error of its own. */
export function withOutput(message: string, { output, run, buildAdvice }: RunResult): UsageError {
  const caveats = run?.caveats?.map(({ text }) => `Caveat: ${text}`) ?? [];
  const heading = output.length === 0 ? 'The app has printed nothing.' : 'The app has printed:';
  return new UsageError([message, ...caveats, heading, ...output.map((line) => `  ${line}`), buildAdvice ?? []].flat().join('\n'));
}

/** Throws UsageError for a run that did not come to its end. */
function observationOf(played: RunResult, during: string): Observation {
  const { observation, mistake, run } = played;
  const refused = observation?.results.find(exceedsLimit);
  if (refused !== undefined) throw new UsageError(`request '${refused.name}': ${refused.body as string}`);
  if (run === undefined || (observation !== undefined && run.verdict === 'pass')) return observation as Observation;
  // A reason has its message twice, the second time with a stack.
  const lines = [...new Set((run.reason ?? run.violations[0]?.seen ?? run.pending.join('; ')).split('\n'))];
  const reason = lines
    .filter((line, at) => at === 0 || !lines[0]?.endsWith(line))
    .slice(0, REASON_LINES_MAX)
    .join('\n');
  throw withOutput(mistake ?? `the service fails ${during}: ${reason}`, played);
}

export function writesFileAfterResponse(steps: readonly AppStep[]): boolean {
  const response = steps.findLastIndex(({ kind }) => kind === 'response');
  return steps.slice(response + 1).some(({ kind }) => kind === 'disk');
}

export function isDoneAtResponse(result: Result, steps: readonly AppStep[]): boolean {
  return !sentAfterResponse(result).some(({ isStep }) => isStep) && !writesFileAfterResponse(steps);
}

export class Studying {
  readonly lane: Lane;
  habits: Habits;

  constructor(lane: Lane, habits: Habits) {
    this.lane = lane;
    this.habits = habits;
  }

  learn(habits: Partial<Habits>): void {
    this.habits = { ...this.habits, ...habits };
  }

  planOf(trial: Trial, habits: Partial<Habits> = {}): Plan {
    return planFor(trial, { ...this.habits, ...habits });
  }

  run(trial: Trial | Serial, { nth = 0, isCold, habits }: How = {}): Promise<RunResult> {
    return this.lane.play({ plan: sampleOf(this.planOf(trial, habits), nth), nth, isCold });
  }

  /** Watches the service without requests. */
  async idle(): Promise<Idle> {
    const played = await this.run(SURVEY);
    const survey = observationOf(played, 'without any request').survey as Survey;
    setEpoch(survey.options.date);
    const restless = restlessIn(survey);
    const { looseResponses } = survey.options;
    const comparer = new Comparer({
      ...restless,
      ...(looseResponses && { looseResponses }),
      dataFiles: [],
      ignored: [...restless.ignored, ...survey.options.ignore],
    });
    const unprompted = survey.messages.filter(({ isStep }) => isStep);
    return { survey, steps: played.steps, comparer, unprompted };
  }

  async serial(names: readonly string[], how: How = {}): Promise<Observation> {
    const during = names.length === 0 ? 'after its setup' : `when it gets ${names.join(' and then ')}`;
    return observationOf(await this.run(serialOf(names), how), during);
  }

  /** Finds the unprompted signatures that requests send too: those that come with one request in every run. Returns the other messages, except those of polling. */
  async learnShared(requests: readonly RequestFacts[], { survey, unprompted }: Idle): Promise<readonly Message[]> {
    const { background } = this.habits;
    const periodOf = (signature: string): number => survey.durationMs / survey.messages.filter((one) => one.signature === signature).length;
    // The end of a transaction belongs to whatever ran in it, so it is not worth further runs.
    const ends = new Set(unprompted.filter(({ transaction }) => transaction === 'end').map(({ signature }) => signature));
    const sentBy = async ({ name }: RequestFacts): Promise<readonly string[]> => {
      let always = unique([...background, ...unprompted.map(({ signature }) => signature)]);
      for (let nth = 0; nth < POLLING_SAMPLES && always.some((one) => nth === 0 || !ends.has(one)); nth++) {
        const { messages = [], durationMs = 0 } = (await this.serial([name], { nth: 2 * nth })).results[0] ?? {};
        const isSent = (signature: string): boolean => messages.some((one) => one.isStep && one.signature === signature);
        always = always.filter((signature) => isSent(signature) && durationMs < PERIOD_SHARE_MAX * periodOf(signature));
      }
      return always;
    };
    this.habits = { ...this.habits, shared: background };
    const sent = unique((await Promise.all(requests.map(sentBy))).flat());
    this.learn({ shared: sent.filter((signature) => background.includes(signature)) });
    return unprompted.filter(({ signature }) => !background.includes(signature) && !sent.includes(signature));
  }

  /** The fields of GET responses that count time since this request, such as a remaining TTL. */
  async tickingAfter({ name }: RequestFacts): Promise<readonly string[]> {
    if (this.habits.reads.length === 0 || this.habits.reads.includes(name)) return [];
    const readsAfter = async (recoveryMs: number): Promise<readonly Fact[]> =>
      (await this.run({ ...serialOf([name]), recoveryMs })).observation?.state.filter(([source]) => kindOf(source) === 'read') ?? [];
    const { state } = await this.serial([name]);
    const later = await readsAfter(TICK_MS);
    const paths = differingPaths(state, later);
    return paths.length === 0 ? [] : differingPaths(later, await readsAfter(2 * TICK_MS)).filter((path) => paths.includes(path));
  }

  async alone(request: RequestFacts, how: How = {}): Promise<Alone> {
    const played = await this.run(serialOf([request.name]), how);
    const { results, state } = observationOf(played, `when it gets ${request.name}`);
    return { ...played, request, result: results[0] as Result, state };
  }
}
