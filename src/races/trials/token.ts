/** Two requests renew a credential at once. If the provider rejects the second use of a token, it may also revoke the grant. */
import { z } from 'zod';
import type { Message, Outcome } from '../observation.js';
import type { Profile } from '../profile.js';
import { inTurn, type MessageName, serialOf, TRIAL_FIELDS } from '../trial.js';
import { onTwoInstances } from './concurrent/concurrent.js';
import { heldAt, raceOf } from './concurrent/pairs.js';
import { playConcurrent } from './concurrent/play.js';
import { diagnoseKnown, type KnownProblem, oneOfEachHandler } from './known-problem.js';
import { levelOf, type PlannedTrial, type Planning, shownMessage } from './planned-trial.js';
import type { TrialKind } from './trial-kind.js';

const TOKEN = z.strictObject({ kind: z.literal('token'), ...TRIAL_FIELDS, holdMs: z.number().min(0) });
type Token = z.infer<typeof TOKEN>;

const common = {
  kind: 'one-time token used twice',
  label: 'at the same time',
  showsBodies: true,
  remedy:
    'Lock the token (in SQL, with select ... for update) from reading it until its replacement is stored, and check under the lock whether it is still expired.',
} as const;
const PROBLEMS = {
  fails: { ...common, level: 'error', id: 'fails', says: 'both redeemed a token that works only once, and one request failed' },
  recovers: {
    ...common,
    level: 'warning',
    id: 'recovers',
    says: 'both redeemed a token that works only once, for which a provider may revoke the grant',
  },
} as const satisfies Record<string, KnownProblem>;

async function plan(search: Planning): Promise<readonly PlannedTrial<Token>[]> {
  const renewalsOf = async (profile: Profile): Promise<readonly { profile: Profile; call: Message }[]> => {
    const calls = profile.touches.filter(({ protocol, isWrite }) => protocol === 'call' && isWrite);
    const alone = calls.length === 0 ? undefined : await search.observe(serialOf([profile.name]));
    return calls.filter(({ signature }) => alone?.logins?.includes(`call ${signature}`)).map((call) => ({ profile, call }));
  };
  const renewals = (await Promise.all(oneOfEachHandler(search.profiles).map(renewalsOf))).flat();
  // The first request of each meets all others, since each may have its own lock.
  return renewals.map(({ profile, call }) => {
    const first = renewals.find((one) => one.call.signature === call.signature)?.profile ?? profile;
    const { trial, profiles } = raceOf([profile, first], [{ ...heldAt(call), holdsReply: true }]);
    return { trial: { ...trial, kind: 'token' }, profiles };
  });
}

export const tokenKind: TrialKind<Token> = {
  names: ['token'],
  option: 'token',
  schema: TOKEN,
  isRace: true,
  // Before the pairs, which would show only the failing request.
  rounds: [{ rank: 6, plan }],
  play: (trial, stage) => playConcurrent({ ...trial, kind: 'concurrent' }, stage),
  baselines: ({ sent, instances }) => ({
    usual: [{ ...inTurn(sent), instances, sent: sent.map(({ name, isSecond }) => ({ name, isSecond })) }],
    others: [],
  }),

  assess({ sent }, outcome, judge) {
    const reuses = ({ spent = [], logins = [] }: Outcome): boolean => spent.some((source) => logins.includes(source));
    if (!reuses(outcome) || judge.outcomesOf(sent).some(reuses)) return { excuses: [] };
    const problem = judge.hasStatuses(outcome.results) ? PROBLEMS.recovers : PROBLEMS.fails;
    return { objection: { problem, outcome, expected: judge.baselines }, excuses: [] };
  },

  // A lock in memory does not keep a second instance out.
  async followUp(attempt, search) {
    const { planned } = attempt;
    if (levelOf(attempt) !== undefined || planned.trial.instances === 2 || !(await search.hasSecondInstance())) return [attempt];
    return search.run(onTwoInstances(planned));
  },

  diagnose: (planned, objection) => ({
    ...diagnoseKnown(planned, objection),
    scope: undefined,
    subject: planned.trial.sent[0]?.holdAt?.signature,
  }),

  describe(planned) {
    const [held, other] = planned.trial.sent;
    const second = `${other?.name === held?.name ? 'another ' : ''}${other?.name}${other?.isSecond === true ? ' on a second instance' : ''}`;
    return `${held?.name} waited for the reply to ${shownMessage(planned, held?.holdAt as MessageName)} while ${second} ran`;
  },
};
