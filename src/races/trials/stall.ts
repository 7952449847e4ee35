/** An outside service falls silent before or within its response, and keeps the connection open. The app must still respond, with any status. */
import { z } from 'zod';
import { groupedBy } from '../judge/paths.js';
import type { Message, Outcome } from '../observation.js';
import type { Profile } from '../profile.js';
import { SMTP } from '../stores/calls/protocol.js';
import { MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../trial.js';
import {
  diagnoseKnown,
  type KnownProblem,
  NO_BASELINES,
  oneOfEachHandler,
  sending,
  stepsBeforeResponse,
  withoutBaselines,
} from './known-problem.js';
import { type PlannedTrial, type Planning, shownMessage } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

const SILENCE_MS = 900_000;
/** Plain `fetch` gives up after 300 s. */
const SLOW_MS = 120_000;
/** Of one outside route. Each takes two starts of the service. */
const CALLERS_MAX = 4;

const STALL = z.strictObject({ kind: z.literal('stall'), ...TRIAL_FIELDS, at: MESSAGE_NAME, afterHead: z.boolean() });
type Stall = z.infer<typeof STALL>;

interface Caller {
  readonly call: Message;
  readonly profile: Profile;
}

const common = {
  label: 'silent service',
  remedy: 'Give the call a deadline that covers its body too: pass signal: AbortSignal.timeout(10_000) to fetch, axios or http.request.',
} as const;
const PROBLEMS = {
  never: { ...common, level: 'error', kind: 'call without a timeout', says: 'got no response in 15 minutes' },
  slow: { ...common, level: 'warning', kind: 'call with a long timeout', says: 'waited more than two minutes for its response' },
} as const satisfies Record<string, KnownProblem>;

function problemOf(outcome: Outcome | undefined): KnownProblem | undefined {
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

/** Each outside route, before and within its response. */
async function plan(search: Planning): Promise<readonly PlannedTrial<Stall>[]> {
  const isFirstOverHttp = ({ protocol, text, occurrence }: Message): boolean =>
    protocol === 'call' && !text.startsWith(SMTP) && occurrence === 1;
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

export const stallKind: TrialKind<Stall> = {
  names: ['stall'],
  option: 'stall',
  schema: STALL,
  isRace: false,
  rounds: [{ rank: 44, plan }],
  needsOwnStart: () => true,

  async play(trial, stage) {
    await stage.open(trial);
    const patient = { ...(trial.sent[0] as Sent), timeoutMs: SILENCE_MS };
    const result = await stage.start(patient, { at: trial.at, act: (line) => line.stallReply(trial.afterHead) }).result;
    stage.hasMissed = !stage.tap.isHit;
    stage.emit({ type: 'races.end' });
    return { results: [result], state: [] };
  },

  baselines: () => NO_BASELINES,

  assess: (_trial, outcome) => withoutBaselines(problemOf(outcome), outcome),

  diagnose: (planned, objection) => ({ ...diagnoseKnown(planned, objection), subject: planned.trial.at.signature }),

  describe(planned) {
    const { sent, at, afterHead } = planned.trial;
    return `${sent[0]?.name} called ${shownMessage(planned, at)}, which fell silent ${afterHead ? 'within' : 'before'} its response`;
  },
};
