/** SIGTERM during a request, as in every rolling restart. An app that shuts down asynchronously means to finish the request. */
import { z } from 'zod';
import type { HostHandle } from '../../core/hosts.js';
import { joined } from '../access.js';
import { GRACE_PERIOD_MS } from '../definition.js';
import { type Habits, NAMES } from '../habits.js';
import type { Judge } from '../judge/judge.js';
import { isConflict, statusOf } from '../judge/statuses.js';
import type { Observation, Result } from '../observation.js';
import type { Profile } from '../profile.js';
import type { Line } from '../service/line.js';
import type { TrialStage } from '../service/stage.js';
import { sleep, until } from '../service/waiting.js';
import { inTurn, MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../trial.js';
import { hasFailed } from './disturbed/play.js';
import { INTERRUPTED } from './interrupted/play.js';
import { recordedFailureOf } from './interrupted/recorded-failure.js';
import { diagnoseKnown, type KnownProblem, oneOfEachHandler, sending, stepsBeforeResponse } from './known-problem.js';
import { type Assessment, type PlannedTrial, type Planning, shownMessage } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

const RELEASE_AFTER_MS = 100;
/** The app may always go on for so long, which shows how late its work ends. */
const KILL_AFTER_MS_MIN = 60_000;
/** All routes share one shutdown. */
const ROUTES_MAX = 2;
/** The exit code of a process that the signal has ended. */
const SIGNALLED = 143;
const AT_ONCE_MS = 0.5;
/** A late request needs this to reach the app within `drainMs`. */
const TRAVEL_MS = 50;

const SIGTERM = z.strictObject({
  kind: z.literal('sigterm'),
  ...TRIAL_FIELDS,
  /** Without it, the signal comes just after the request. */
  holdAt: MESSAGE_NAME.optional(),
  /** What the request writes before it responds. A shutdown may write elsewhere, and the next process does the later work. */
  written: NAMES,
  /** The request follows the signal instead, at the end of the time that the description gives as `drainMs`. */
  isLate: z.literal(true).optional(),
  readsInterrupted: INTERRUPTED.shape.readsInterrupted,
});
type Sigterm = z.infer<typeof SIGTERM>;

interface Shutdown extends Observation {
  readonly ending: 'by the signal' | 'at once' | 'later';
  /** Only if the app was still at work after the grace period. */
  readonly overrun?: Overrun;
}

interface Overrun {
  readonly gracePeriodMs: number;
  /** Whether the description gives that period. */
  readonly isDeclared: boolean;
  /** Whether the response came after it. Otherwise only later work did. */
  readonly isOfResponse: boolean;
}

const common = {
  kind: 'request dropped at shutdown',
  label: 'with SIGTERM',
  scope: 'service',
  remedy: 'On SIGTERM, first await server.close(), which waits for the running requests. Only then close pools and clients, and exit.',
} as const;
const PROBLEMS = {
  dropped: { ...common, level: 'error', id: 'dropped', says: 'was not finished, although the app handles the signal' },
  givenUp: { ...common, level: 'warning', id: 'given-up', says: 'was not finished, and takes longer than the grace period' },
  exits: { ...common, level: 'warning', id: 'exits', says: 'was not finished, because the handler of the signal exits at once' },
  refused: {
    ...common,
    level: 'error',
    kind: 'request refused after SIGTERM',
    id: 'refused',
    says: 'was not served',
    remedy:
      "On SIGTERM, fail the readiness check but go on serving for 'drainMs'. Only then close the server, and after it pools and clients.",
  },
} as const satisfies Record<string, KnownProblem>;

function slowShutdown({ gracePeriodMs, isDeclared, isOfResponse }: Overrun, level: KnownProblem['level']): KnownProblem {
  const what = isOfResponse ? 'had not responded' : 'had responded, but the app was still at work';
  const when = isDeclared ? 'when the platform sends SIGKILL' : 'when Kubernetes sends SIGKILL by default';
  return {
    ...common,
    level,
    kind: 'slow shutdown',
    ...(level === 'error' && { group: common.kind }),
    id: 'slow-shutdown',
    says: `${what} ${gracePeriodMs / 1_000} s later, ${when}`,
    remedy:
      "Move long work into a job that resumes after a restart. Or give the app more time in production, and declare it as 'gracePeriodMs'.",
  };
}

function signalsOf(profile: Profile, { background }: Habits): readonly PlannedTrial<Sigterm>[] {
  const steps = stepsBeforeResponse(profile);
  const later = joined(profile.result.messages.filter(({ atMs }) => atMs >= profile.result.durationMs)).writes;
  const written = background.length > 0 ? [] : [...joined(steps).writes].filter((source) => !later.has(source));
  const holds = new Set([...steps.slice(0, 1), ...steps.slice(-1)]);
  return [...holds].map((step) => ({
    trial: { kind: 'sigterm', ...sending(profile), holdAt: nameOfMessage(step), written, readsInterrupted: true },
    profiles: [profile],
  }));
}

async function plan(search: Planning): Promise<readonly PlannedTrial<Sigterm>[]> {
  // The more peers and commits a request has, the more can be closed under it.
  const exposureOf = (profile: Profile): number => {
    const steps = stepsBeforeResponse(profile);
    return new Set(steps.map(({ protocol }) => protocol)).size + steps.filter(({ commits }) => commits).length;
  };
  const exposed = oneOfEachHandler(search.profiles).toSorted((a, b) => exposureOf(b) - exposureOf(a));
  const plannedTrials = exposed.slice(0, ROUTES_MAX).flatMap((profile) => signalsOf(profile, search.habits));
  // A signal at the last step of a long request would leave it too little to do.
  const { gracePeriodMs = GRACE_PERIOD_MS, drainMs = 0 } = search.survey.options;
  const [slowest] = search.profiles.toSorted((a, b) => b.result.durationMs - a.result.durationMs);
  if (slowest !== undefined && slowest.result.durationMs > gracePeriodMs)
    plannedTrials.push({ trial: { kind: 'sigterm', ...sending(slowest), written: [] }, profiles: [slowest] });
  const [first] = plannedTrials;
  const shutdown = first && ((await search.observe(first.trial)) as Shutdown | undefined);
  const late = (drainMs === 0 ? [] : exposed.slice(0, ROUTES_MAX)).map(
    (profile): PlannedTrial<Sigterm> => ({
      trial: { kind: 'sigterm', ...sending(profile), written: [], isLate: true },
      profiles: [profile],
    }),
  );
  if (shutdown?.ending !== 'by the signal') return [...plannedTrials, ...late];
  search.notTried('SIGTERM during a request, because the app has no graceful shutdown: the signal acts like a kill');
  return late;
}

async function playLate(trial: Sigterm, stage: TrialStage): Promise<Observation> {
  const { service } = stage;
  const { drainMs = 0, gracePeriodMs = GRACE_PERIOD_MS } = service.definition;
  service.hosts.isSupervised = true;
  await stage.open(trial);
  stage.hasMissed = drainMs === 0;
  if (stage.hasMissed) return stage.outcomeOf([], []);

  stage.emit({ type: 'races.disturb', text: `the platform stops the app, and sends requests for ${drainMs / 1_000} s more` });
  // Other trials judge a request that outlasts the grace period.
  const stopped = service.hosts.apps[0]?.stop({ killAfterMs: gracePeriodMs + KILL_AFTER_MS_MIN });
  await sleep(Math.max(0, drainMs - TRAVEL_MS));
  const result = await stage.start(trial.sent[0] as Sent).result;
  await stopped;
  return stage.outcomeOf([result], []);
}

/** Behind a load balancer, even 503 reaches the client. */
function assessLate({ sent }: Sigterm, outcome: Observation, judge: Judge): Assessment {
  const isUsual = (result: Result): boolean => judge.outcomesOf(sent).some(({ results }) => statusOf(results[0]) === statusOf(result));
  const isRefused = outcome.results.some((result) => hasFailed(result) && !isUsual(result));
  return {
    objection: isRefused ? { problem: PROBLEMS.refused, outcome, expected: judge.baselinesOf(sent), sources: [] } : undefined,
    excuses: [],
  };
}

async function play(trial: Sigterm, stage: TrialStage): Promise<Shutdown> {
  const { tap, service } = stage;
  // An error after the last response harms nobody.
  service.hosts.isSupervised = true;
  await stage.open(trial);
  const app = service.hosts.apps[0] as HostHandle<number>;
  const { holdAt } = trial;
  const sentMs = performance.now();
  const started = stage.start(trial.sent[0] as Sent, holdAt && { at: holdAt, act: (line: Line) => line.hold() });
  if (holdAt === undefined) await sleep(RELEASE_AFTER_MS);
  else await until(() => tap.isHit || started.isDone());
  stage.hasMissed = holdAt !== undefined && !tap.isHit;

  const interrupted = trial.readsInterrupted && service.glance();
  let code = SIGNALLED;
  void app.finished.then((own) => (code = own));
  const signalledMs = performance.now();
  const { gracePeriodMs: declaredMs } = service.definition;
  const gracePeriodMs = declaredMs ?? GRACE_PERIOD_MS;
  // The time of the hold is not the app's.
  const allowedMs = gracePeriodMs + RELEASE_AFTER_MS;
  const killAfterMs = Math.max(KILL_AFTER_MS_MIN, allowedMs + RELEASE_AFTER_MS);
  const stopped = app.stop({ killAfterMs }).then(() => performance.now() - signalledMs);
  await sleep(RELEASE_AFTER_MS);
  tap.release();
  const result = await started.result;
  const isOfResponse = performance.now() - signalledMs > allowedMs;
  const isAtOnce = (await stopped) < AT_ONCE_MS;
  const atOnce = code === SIGNALLED ? 'by the signal' : 'at once';
  const writesLate = result.messages.some(({ isWrite, atMs }) => isWrite && sentMs + atMs - signalledMs > allowedMs);
  const overrun = { gracePeriodMs, isDeclared: declaredMs !== undefined, isOfResponse };
  return {
    ...(await stage.outcomeOf([result], [])),
    ...(interrupted && { interrupted }),
    ending: isAtOnce ? atOnce : 'later',
    ...((isOfResponse || writesLate) && { overrun }),
  };
}

/** Undefined if the shutdown is right. @param isLost whether the request was neither finished nor declined */
function problemOf({ holdAt }: Sigterm, { ending, overrun }: Shutdown, isLost: boolean): KnownProblem | undefined {
  if (ending === 'by the signal') return undefined;
  // Only a request that outlasts the grace period gets no hold, and an app may rightly give that one up.
  const isDropped = isLost && holdAt !== undefined;
  if (overrun?.isOfResponse === true) return slowShutdown(overrun, overrun.isDeclared || isDropped ? 'error' : 'warning');
  if (isLost && ending === 'at once') return PROBLEMS.exits;
  if (isLost) return isDropped ? PROBLEMS.dropped : PROBLEMS.givenUp;
  return overrun && slowShutdown(overrun, 'warning');
}

export const sigtermKind: TrialKind<Sigterm> = {
  names: ['sigterm'],
  option: 'sigterm',
  schema: SIGTERM,
  isRace: false,
  rounds: [{ rank: 43, plan }],
  needsOwnStart: () => true,
  play: (trial, stage) => (trial.isLate === true ? playLate(trial, stage) : play(trial, stage)),
  baselines: ({ sent }) => ({ usual: [inTurn(sent)], others: [inTurn([])] }),

  assess(trial, outcome: Shutdown, judge) {
    if (trial.isLate === true) return assessLate(trial, outcome, judge);
    const { sent, written } = trial;
    const { results, state } = outcome;
    const leniency = { hasAttempts: true, isLeftOut: (source: string): boolean => !written.includes(source) };
    const finished = judge.hasStatuses(results) ? judge.findMatch(sent, state, leniency) : undefined;
    const match = finished ?? (results.every(isConflict) ? judge.findMatch([], state, leniency) : undefined);
    const isDeclined = match === undefined && results.every(isConflict) && recordedFailureOf(outcome, judge)?.remaining.length === 0;
    const problem = problemOf(trial, outcome, match === undefined && !isDeclined);
    return {
      objection: problem && { problem, outcome, expected: judge.baselinesOf(sent), sources: written },
      excuses: match?.excuses ?? [],
    };
  },

  diagnose: diagnoseKnown,
  describe(planned) {
    const { sent, holdAt, isLate } = planned.trial;
    if (isLate === true) return `${sent[0]?.name} arrived after SIGTERM, just within 'drainMs'`;
    return `${sent[0]?.name} ${holdAt === undefined ? 'had just begun' : `waited for ${shownMessage(planned, holdAt)}`} when the app got SIGTERM`;
  },
};
