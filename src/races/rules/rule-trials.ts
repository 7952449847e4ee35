/** A trial of any kind that is judged by a declared rule. Its own kind plays and describes it, and knows nothing of the rule. */
import { conflict } from '../access.js';
import { sourcesOf } from '../facts.js';
import type { Profile } from '../profile.js';
import { repetitionsOf, type Serial, serialOf, type Trial } from '../trial.js';
import { NO_BASELINES } from '../trials/known-problem.js';
import type { PlannedTrial, Planning } from '../trials/planned-trial.js';
import { lacksTransaction } from '../trials/remedies.js';
import type { Round, TrialKind } from '../trials/trial-kind.js';

/** With more requests, only those that use the same data are sent in turn. */
const ALL_PAIRS_REQUESTS_MAX = 12;

export const BROKEN = {
  inTurn: {
    kind: 'rule broken in turn',
    remedy: 'No race or failure is needed for this. Correct the handler, or the rule if it demands too much.',
  },
  byRace: {
    kind: 'rule broken by a race',
    remedy: 'Let the store enforce the rule with a constraint, or check and write under one lock.',
  },
  byFailure: {
    kind: 'rule broken by a failure',
    remedy: 'Make the writes that belong together in one transaction, and let a job finish or undo interrupted work.',
  },
} as const;

type AnyTrial = Trial & Pick<Serial, 'restartAfter' | 'endsAtChange'>;

export function causeOfBreach({ kind, restartAfter }: AnyTrial, { isRace }: TrialKind): (typeof BROKEN)[keyof typeof BROKEN] {
  if (kind === 'serial' && restartAfter === undefined) return BROKEN.inTurn;
  return isRace ? BROKEN.byRace : BROKEN.byFailure;
}

function serialText({ sent, endsAtChange, restartAfter }: AnyTrial): string {
  const names = sent.map(({ name }) => name);
  if (endsAtChange === true) return `${names[0]} was sent again and again`;
  const sentence = names.length === 1 ? `${names[0]} was sent alone` : `${names.join(', then ')} were sent in turn`;
  return restartAfter === undefined ? sentence : `${sentence}, and the service was restarted`;
}

/** @param own the kind that plays the trial */
export function judgedByRule(own: TrialKind): TrialKind {
  return {
    names: own.names,
    schema: own.schema,
    isRace: own.isRace,
    rounds: [],
    play: (trial, stage) => own.play(trial, stage),
    participantsOf: ({ trial }) => [...new Set(trial.sent.map(({ name }) => name))].map((name) => [name, 'in turn']),
    baselines: () => NO_BASELINES,

    assess({ rule }, outcome) {
      const breach = outcome.rules?.find(({ name }) => name === rule?.name)?.breach;
      if (breach === undefined) return { excuses: [] };
      const says = breach.hasThrown ? `made the rule '${rule?.name}' throw an error` : `broke the rule '${rule?.name}'`;
      const problem = {
        level: 'error',
        id: `${breach.hasThrown ? 'rule-threw' : 'rule-broken'}/${rule?.name}`,
        says,
        label: breach.moment,
      } as const;
      return { objection: { problem, outcome, expected: [], sources: sourcesOf(outcome.state), lines: breach.lines }, excuses: [] };
    },

    diagnose({ trial, profiles }) {
      const cause = causeOfBreach(trial, own);
      const culprit = profiles[0] as Profile;
      const remedy = cause === BROKEN.byFailure && !lacksTransaction(culprit, []) ? '' : cause.remedy;
      return { kind: cause.kind, remedy, culprit, scope: 'service', rule: trial.rule?.name };
    },
    describe: (planned) => (planned.trial.kind === 'serial' ? serialText(planned.trial) : own.describe(planned)),
  };
}

/** Each request alone, each pair in both orders, and each request up to its limit. The shortest come first, and explain the others. */
function serialOrders({ profiles, habits, survey }: Planning): readonly PlannedTrial[] {
  if (survey.options.rules.length === 0) return [];
  const meet = (a: Profile, b: Profile): boolean =>
    a.changed.length + b.changed.length > 0 && (profiles.length <= ALL_PAIRS_REQUESTS_MAX || a === b || conflict(a, b));
  const pairs = profiles.flatMap((first) => profiles.filter((second) => meet(first, second)).map((second) => [first, second]));
  const orders = [...profiles.map((one) => [one]), ...pairs].map((some) => ({
    trial: serialOf(some.map(({ name }) => name)),
    profiles: some,
  }));
  const repeated = profiles
    .filter(({ isRepeated }) => isRepeated)
    .map((one) => ({ trial: repetitionsOf(one.name, habits), profiles: [one] }));
  return [...orders, ...repeated].map((planned) => ({ ...planned, trial: { ...planned.trial, rule: {} } }));
}

export const SERIAL_ORDERS: Round = { rank: 0, plan: serialOrders };
