/** An outside service falls silent before or within its response, and keeps the connection open. The app must still respond, with any status. */
import { z } from 'zod';
import { groupedBy } from '../judge/paths.js';
import type { Message } from '../observation.js';
import { SMTP } from '../stores/calls/protocol.js';
import { MESSAGE_NAME, nameOfMessage, type Sent, TRIAL_FIELDS } from '../trial.js';
import { type Experiment, type Planning, shownMessage } from './experiment.js';
import { diagnoseKnown, type KnownProblem, NO_BASELINES, sending, stepsBeforeResponse } from './known-problem.js';
import type { TrialKind } from './trial-kind.js';

const SILENCE_MS = 900_000;
/** Plain `fetch` gives up after 300 s. */
const SLOW_MS = 120_000;

const STALL = z.strictObject({ kind: z.literal('stall'), ...TRIAL_FIELDS, at: MESSAGE_NAME, afterHead: z.boolean() });
type Stall = z.infer<typeof STALL>;

const common = {
  label: 'silent service',
  remedy: 'Give the call a deadline that covers its body too: pass signal: AbortSignal.timeout(10_000) to fetch, axios or http.request.',
} as const;
const PROBLEMS = {
  never: { ...common, level: 'error', kind: 'call without a timeout', says: 'got no response in 15 minutes' },
  slow: { ...common, level: 'warning', kind: 'call with a long timeout', says: 'waited more than two minutes for its response' },
} as const satisfies Record<string, KnownProblem>;

/** Each outside route once, in the first request that calls it. */
function plan({ profiles }: Planning): readonly Experiment<Stall>[] {
  const isHttp = ({ protocol, text }: Message): boolean => protocol === 'call' && !text.startsWith(SMTP);
  const calls = profiles.flatMap((profile) =>
    stepsBeforeResponse(profile)
      .filter(isHttp)
      .map((call) => ({ call, profile })),
  );
  const firsts = [...groupedBy(calls, ({ call }) => call.signature).values()].flatMap((same) => same.slice(0, 1));
  return firsts.flatMap(({ call, profile }) =>
    [false, true].map(
      (afterHead): Experiment<Stall> => ({
        trial: { kind: 'stall', ...sending(profile), at: nameOfMessage(call), afterHead },
        profiles: [profile],
      }),
    ),
  );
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

  assess(_trial, outcome) {
    const waitedMs = outcome.results[0]?.durationMs ?? 0;
    if (waitedMs <= SLOW_MS + 1_000) return undefined;
    return { problem: waitedMs < SILENCE_MS - 1_000 ? PROBLEMS.slow : PROBLEMS.never, outcome, expected: [] };
  },

  diagnose: diagnoseKnown,

  describe(experiment) {
    const { sent, at, afterHead } = experiment.trial;
    return `${sent[0]?.name} called ${shownMessage(experiment, at)}, which fell silent ${afterHead ? 'within' : 'before'} its response`;
  },
};
