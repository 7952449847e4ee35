/**
 * The slowest reply never comes: an outside service falls silent before or within its response, and keeps the connection open. A request must still
 * get a response, with any status. Background work must give up, or at least let later work pass.
 */
import { z } from 'zod';
import { groupedBy } from '../../judge/paths.js';
import { isAccepted } from '../../judge/statuses.js';
import type { Message, Observation } from '../../observation.js';
import type { Profile } from '../../profile.js';
import type { TrialStage } from '../../service/stage.js';
import { SMTP } from '../../stores/calls/protocol.js';
import { MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../../trial.js';
import {
  diagnoseKnown,
  type KnownProblem,
  NO_BASELINES,
  oneOfEachHandler,
  sending,
  stepsBeforeResponse,
  withoutBaselines,
} from '../known-problem.js';
import { type PlannedTrial, type Planning, quoted, shownMessage } from '../planned-trial.js';
import type { TrialKind } from '../trial-kind.js';
import { participantOf, POINT, type Point, pointOf, reach, waitFor, workerOf } from './play.js';
import { workOfHandlers } from './uses.js';

const SILENCE_MS = 900_000;
/** Plain `fetch` gives up after 300 s. */
const SLOW_MS = 120_000;
/** Of one outside route. Each takes two starts of the service. */
const CALLERS_MAX = 4;

const STALL = z.strictObject({
  kind: z.literal('stall'),
  ...TRIAL_FIELDS,
  at: MESSAGE_NAME,
  afterHead: z.boolean(),
  /** If no client waits for the call. */
  background: POINT.optional(),
});
type Stall = z.infer<typeof STALL>;

interface Silence extends Observation {
  /** Of background work that has not given up: whether the work of the next request has waited behind it. */
  readonly hangs?: { readonly blocksOthers: boolean };
}

interface Caller {
  readonly call: Message;
  readonly profile: Profile;
}

const common = {
  label: 'silent service',
  remedy:
    'Give the call a deadline that covers its body too. For HTTP, pass signal: AbortSignal.timeout(10_000) to fetch, axios or http.request.',
} as const;
const PROBLEMS = {
  never: { ...common, level: 'error', kind: 'call without a timeout', id: 'no-response', says: 'got no response in 15 minutes' },
  slow: {
    ...common,
    level: 'warning',
    kind: 'call with a long timeout',
    id: 'slow',
    says: 'waited more than two minutes for its response',
  },
  hangs: { ...common, level: 'warning', kind: 'call without a timeout', id: 'hangs', says: 'still waited after 15 minutes' },
  blocks: {
    ...common,
    level: 'error',
    kind: 'call without a timeout',
    id: 'blocks',
    says: 'still waited after 15 minutes, and later work waited behind it',
  },
} as const satisfies Record<string, KnownProblem>;

function problemOf(outcome: Silence | undefined): KnownProblem | undefined {
  if (outcome?.hangs !== undefined) return outcome.hangs.blocksOthers ? PROBLEMS.blocks : PROBLEMS.hangs;
  const waitedMs = outcome?.results[0]?.durationMs ?? 0;
  if (waitedMs <= SLOW_MS + 1_000) return undefined;
  return waitedMs < SILENCE_MS - 1_000 ? PROBLEMS.slow : PROBLEMS.never;
}

/** Each caller may set its own deadline, so each one without any is reported. Otherwise the slowest stands for all, since they may share a client. */
async function worstOf(callers: readonly Caller[], afterHead: boolean, search: Planning): Promise<readonly PlannedTrial<Stall>[]> {
  const plannedTrials = callers.map(
    ({ call, profile }): PlannedTrial<Stall> => ({
      trial: { kind: 'stall', ...sending(profile), at: nameOfMessage(call), afterHead },
      profiles: [profile],
    }),
  );
  if (plannedTrials.length === 1) return plannedTrials;
  const problems = await Promise.all(plannedTrials.map(async ({ trial }) => problemOf(await search.observe(trial))));
  if (problems.includes(PROBLEMS.never)) return plannedTrials.filter((_one, at) => problems[at] === PROBLEMS.never);
  const worstAt = Math.max(0, problems.indexOf(PROBLEMS.slow));
  return plannedTrials.slice(worstAt, worstAt + 1);
}

const isFirstOverHttp = ({ protocol, text, occurrence }: Message): boolean =>
  protocol === 'call' && !text.startsWith(SMTP) && occurrence === 1;

/** Each outside route, before and within its response. */
async function planRequests(search: Planning): Promise<readonly PlannedTrial<Stall>[]> {
  const all = oneOfEachHandler(search.profiles).flatMap((profile) =>
    stepsBeforeResponse(profile)
      .filter(isFirstOverHttp)
      .map((call): Caller => ({ call, profile })),
  );
  const worst = [...groupedBy(all, ({ call }) => call.signature)].flatMap(([route, callers]) => {
    const others = callers.slice(CALLERS_MAX).map(({ profile }) => profile.name);
    if (others.length > 0) search.notTried(`a silent ${route} during ${others.join(', ')}`);
    return [false, true].map((afterHead) => worstOf(callers.slice(0, CALLERS_MAX), afterHead, search));
  });
  return (await Promise.all(worst)).flat();
}

async function planBackground(search: Planning): Promise<readonly PlannedTrial<Stall>[]> {
  const all = (await workOfHandlers(search)).flatMap(({ profile, uses }) =>
    uses.filter((use) => use.isBackground && isFirstOverHttp(use)).map((use) => ({ profile, use })),
  );
  const ofEachRoute = [...groupedBy(all, ({ use }) => use.signature).values()].flatMap((same) => same.slice(0, 1));
  return ofEachRoute.map(({ profile, use }) => ({
    trial: { kind: 'stall', ...sending(profile), at: nameOfMessage(use), afterHead: false, background: pointOf(use) },
    profiles: [profile],
  }));
}

async function playBackground(at: Point, sent: Sent, stage: TrialStage): Promise<Silence> {
  const reached = await reach(stage, sent, at, (line) => {
    stage.emit({ type: 'races.disturb', text: `${at.peer} never replies to ${quoted(at.text)}` });
    line.stallReply(false);
  });
  stage.hasMissed = reached.line === undefined;
  await waitFor(stage, reached, SILENCE_MS);
  const results = [await reached.started.result];
  if (reached.line?.isOpen !== true) return { results, state: [] };

  const next = await reach(stage, sent, at, () => undefined);
  const blocksOthers = at.comesAgain && isAccepted(await next.started.result) && next.line === undefined;
  return { results, state: [], hangs: { blocksOthers } };
}

async function playRequest({ at, afterHead }: Stall, sent: Sent, stage: TrialStage): Promise<Silence> {
  const result = await stage.start({ ...sent, timeoutMs: SILENCE_MS }, { at, act: (line) => line.stallReply(afterHead) }).result;
  stage.hasMissed = !stage.tap.isHit;
  return { results: [result], state: [] };
}

export const stallKind: TrialKind<Stall> = {
  names: ['stall'],
  option: 'stall',
  schema: STALL,
  isRace: false,
  rounds: [
    { rank: 44, plan: planRequests },
    { rank: 50, plan: planBackground },
  ],
  participantsOf: ({ trial }) => [[participantOf(trial.background, trial.sent), 'with a slow reply']],
  needsOwnStart: () => true,

  async play(trial, stage) {
    await stage.open(trial);
    const sent = trial.sent[0] as Sent;
    const silence = await (trial.background === undefined
      ? playRequest(trial, sent, stage)
      : playBackground(trial.background, sent, stage));
    stage.emit({ type: 'races.end' });
    return silence;
  },

  baselines: () => NO_BASELINES,

  assess: (_trial, outcome) => withoutBaselines(problemOf(outcome), outcome),

  diagnose: (planned, objection) => ({ ...diagnoseKnown(planned, objection), subject: planned.trial.at.signature }),

  describe(planned) {
    const { sent, at, afterHead, background } = planned.trial;
    if (background !== undefined) return `${workerOf(background, sent)} called ${quoted(background.text)}, which fell silent`;
    return `${sent[0]?.name} called ${shownMessage(planned, at)}, which fell silent ${afterHead ? 'within' : 'before'} its response`;
  },
};
