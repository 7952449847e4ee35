/** SIGTERM during a request, as in every rolling restart. An app that shuts down asynchronously means to finish the request. */
import { z } from 'zod';
import type { HostHandle } from '../../core/hosts.js';
import { joined } from '../access.js';
import { type Habits, NAMES } from '../habits.js';
import { isConflict } from '../judge/statuses.js';
import type { Observation } from '../observation.js';
import type { Profile } from '../profile.js';
import type { TrialStage } from '../service/stage.js';
import { sleep, until } from '../service/waiting.js';
import { inTurn, MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../trial.js';
import { type Experiment, type Planning, shownMessage } from './experiment.js';
import { diagnoseKnown, type KnownProblem, oneOfEachRoute, sending, stepsBeforeResponse } from './known-problem.js';
import type { TrialKind } from './trial-kind.js';

const RELEASE_AFTER_MS = 100;
const REACH_MS = 60_000;
/** All routes share one shutdown. */
const ROUTES_MAX = 2;
/** The exit code of a process that the signal has ended. */
const SIGNALLED = 143;
const AT_ONCE_MS = 0.5;

const SIGTERM = z.strictObject({
  kind: z.literal('sigterm'),
  ...TRIAL_FIELDS,
  holdAt: MESSAGE_NAME,
  /** What the request writes before it responds. A shutdown may write elsewhere, and the next process does the later work. */
  written: NAMES,
});
type Sigterm = z.infer<typeof SIGTERM>;

interface Shutdown extends Observation {
  readonly ending: 'by the signal' | 'at once' | 'later';
}

const common = {
  kind: 'request dropped at shutdown',
  label: 'with SIGTERM',
  scope: 'service',
  remedy: 'On SIGTERM, first await server.close(), which waits for the running requests. Only then close pools and clients, and exit.',
} as const;
const PROBLEMS = {
  dropped: { ...common, level: 'error', says: 'was not finished, although the app handles the signal' },
  exits: { ...common, level: 'warning', says: 'was not finished, because the handler of the signal exits at once' },
} as const satisfies Record<string, KnownProblem>;

function signalsOf(profile: Profile, { background }: Habits): readonly Experiment<Sigterm>[] {
  const steps = stepsBeforeResponse(profile);
  const later = joined(profile.result.messages.filter(({ atMs }) => atMs >= profile.result.durationMs)).writes;
  const written = background.length > 0 ? [] : [...joined(steps).writes].filter((source) => !later.has(source));
  const holds = new Set([...steps.slice(0, 1), ...steps.slice(-1)]);
  return [...holds].map((step) => ({
    trial: { kind: 'sigterm', ...sending(profile), holdAt: nameOfMessage(step), written },
    profiles: [profile],
  }));
}

async function plan(search: Planning): Promise<readonly Experiment<Sigterm>[]> {
  // The more peers and commits a request has, the more can be closed under it.
  const exposureOf = (profile: Profile): number => {
    const steps = stepsBeforeResponse(profile);
    return new Set(steps.map(({ protocol }) => protocol)).size + steps.filter(({ commits }) => commits).length;
  };
  const exposed = oneOfEachRoute(search.profiles).toSorted((a, b) => exposureOf(b) - exposureOf(a));
  const experiments = exposed.slice(0, ROUTES_MAX).flatMap((profile) => signalsOf(profile, search.habits));
  const [first] = experiments;
  const shutdown = first && ((await search.observe(first.trial)) as Shutdown | undefined);
  if (shutdown?.ending !== 'by the signal') return experiments;
  search.notTried('SIGTERM during a request, because the app has no graceful shutdown: the signal acts like a kill');
  return [];
}

async function play(trial: Sigterm, stage: TrialStage): Promise<Shutdown> {
  const { tap, service } = stage;
  // An error after the last response harms nobody.
  service.hosts.isSupervised = true;
  await stage.open(trial);
  const app = service.hosts.apps[0] as HostHandle<number>;
  const started = stage.start(trial.sent[0] as Sent, { at: trial.holdAt, act: (line) => line.hold() });
  await until(() => tap.isHit || started.isDone(), REACH_MS);
  stage.hasMissed = !tap.isHit;

  let code = SIGNALLED;
  void app.finished.then((own) => (code = own));
  const signalledMs = performance.now();
  const stopped = app.stop().then(() => performance.now() - signalledMs);
  await sleep(RELEASE_AFTER_MS);
  tap.release();
  const result = await started.result;
  const isAtOnce = (await stopped) < AT_ONCE_MS;
  const atOnce = code === SIGNALLED ? 'by the signal' : 'at once';
  return { ...(await stage.outcomeOf([result], [])), ending: isAtOnce ? atOnce : 'later' };
}

export const sigtermKind: TrialKind<Sigterm> = {
  names: ['sigterm'],
  option: 'sigterm',
  schema: SIGTERM,
  isRace: false,
  rounds: [{ rank: 43, plan }],
  needsOwnStart: () => true,
  play,
  baselines: ({ sent }) => ({ usual: [inTurn(sent)], others: [inTurn([])] }),

  assess({ sent, written }, outcome: Shutdown, judge) {
    const { results, state, ending } = outcome;
    const leniency = { hasAttempts: true, isLeftOut: (source: string): boolean => !written.includes(source) };
    const isFinished = judge.gets(results) && judge.leaves(sent, state, leniency);
    const isDeclined = results.every(isConflict) && judge.leaves([], state, leniency);
    if (isFinished || isDeclined || ending === 'by the signal') return undefined;
    return {
      problem: ending === 'later' ? PROBLEMS.dropped : PROBLEMS.exits,
      outcome,
      expected: judge.baselinesOf(sent),
      sources: written,
    };
  },

  diagnose: diagnoseKnown,
  describe: (experiment) =>
    `${experiment.trial.sent[0]?.name} waited for ${shownMessage(experiment, experiment.trial.holdAt)} when the app got SIGTERM`,
};
