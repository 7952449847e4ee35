/**
 * A reply comes late, so that timers and leases expire while work waits for it. The first trial waits as long as the service does, and shows when
 * it acts. Further ones let the reply come just after that, and just before the service gives up.
 */
import { isToStore } from '../../stores/lookup.js';
import { type FollowUp, levelOf, type PlannedTrial, type Planning, quoted, type TrialResult } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { crashOf } from './assess.js';
import { afterWaiting, DISTURBANCE } from './kind.js';
import { leaseOf } from './lease.js';
import { type Disturbance, type Disturbed, disturbing, MARGIN_MS, participantOf, shownDelay, workerOf } from './play.js';
import { type Use, workOfHandlers } from './uses.js';

/** Outlasts a lease of two minutes, and a job that looks for such leases every minute. */
export const DELAY_MS_MAX = 200_000;
/** Of one handler. */
const CALLS_MAX = 3;

type Slow = PlannedTrial<Disturbed>;

/** A store is slow only where something can expire: the lease of background work, or a timer of the request. */
function pointsOf(uses: readonly Use[]): readonly Use[] {
  const calls = uses.filter((use) => !isToStore(use) && use.occurrence === 1).slice(0, CALLS_MAX);
  const inBackground = uses.filter((use) => isToStore(use) && use.isBackground);
  const withTimer = uses.findLast((use) => isToStore(use) && !use.isBackground && use.hasTimer && use.commits);
  // The last message of background work usually ends its lease.
  const first = inBackground.slice(0, -1).slice(0, 1);
  return [...calls, ...first, ...(withTimer === undefined ? [] : [withTimer])];
}

async function plan(search: Planning): Promise<readonly Slow[]> {
  return (await workOfHandlers(search)).flatMap((work) =>
    pointsOf(work.uses).map((use) => {
      const mayHoldLease = !isToStore(use) && !use.isBackground && use.followsCommit;
      const trial: Disturbed = { ...disturbing('slow', work, use), delayMs: DELAY_MS_MAX, ...(mayHoldLease && { mayHoldLease }) };
      return { trial, profiles: [work.profile] };
    }),
  );
}

async function variantsOf({ planned, observation }: TrialResult<Disturbed>, search: FollowUp): Promise<readonly PlannedTrial[]> {
  const { trial } = planned;
  const { gaveUpMs, reactedMs } = (observation as Disturbance | undefined)?.wait ?? {};
  const delayed = (delayMs: number, instances: 1 | 2 = 1): Slow => ({ ...planned, trial: { ...trial, delayMs, instances } });
  const lastMs = gaveUpMs === undefined ? DELAY_MS_MAX : gaveUpMs - MARGIN_MS;
  if (lastMs <= MARGIN_MS) return [];

  const hasReacted = reactedMs !== undefined && reactedMs + MARGIN_MS < lastMs;
  // Only another instance takes over the work of a consumer that does one thing at a time.
  const needsSecond = trial.at.isBackground && (await search.hasSecondInstance());
  return [
    ...(hasReacted && gaveUpMs !== undefined ? [delayed(lastMs)] : []),
    ...(hasReacted ? [delayed(reactedMs + MARGIN_MS)] : []),
    ...(needsSecond ? [delayed(lastMs, 2)] : []),
    ...(trial.mayHoldLease === true ? [leaseOf(planned, lastMs)] : []),
  ];
}

export const slowKind: TrialKind<Disturbed> = {
  ...DISTURBANCE,
  names: ['slow'],
  option: 'stall',
  participantsOf: ({ trial }) => [[participantOf(trial.at, trial.sent), 'with a slow reply']],
  rounds: [{ rank: 51, plan }],

  async followUp(result, search) {
    const { trial } = result.planned;
    const results: TrialResult[] = [await afterWaiting(result, search)];
    const isFirst = trial.delayMs === DELAY_MS_MAX && trial.instances === 1;
    for (const variant of isFirst ? await variantsOf(result, search) : []) {
      if (results.some((one) => levelOf(one) === 'error')) break;
      results.push(...(await search.run(variant)));
    }
    return results;
  },

  onCrash: (_planned, mayCrash) => ({
    ...crashOf(mayCrash),
    kind: 'exit on a slow reply',
    remedy: 'Catch the error of the timeout, and that of the work that loses against it.',
  }),
  describe({ trial: { at, sent, delayMs = 0, instances } }) {
    const where = instances === 2 ? ', with two instances running' : '';
    return `${workerOf(at, sent)} had to wait ${shownDelay(delayMs)} for the reply to ${quoted(at.text)}${where}`;
  },
};
