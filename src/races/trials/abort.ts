/** A client disconnects in the middle of its body, and then retries. Any client can do that, so nothing may stay behind, not even a temporary file. */
import { z } from 'zod';
import type { Profile } from '../profile.js';
import { sleep } from '../service/waiting.js';
import { type Sent, TRIAL_FIELDS } from '../trial.js';
import { assessInterruption, neverOnceAndTwice } from './interrupted/assess.js';
import { INTERRUPTED } from './interrupted/play.js';
import { oneOfEachHandler, sending } from './known-problem.js';
import type { TrialKind } from './trial-kind.js';

const WAIT_MS = { beforeDisconnect: 200, forCleanup: 3_000 };

const ABORT = z.strictObject({ kind: z.literal('abort'), ...TRIAL_FIELDS, readsInterrupted: INTERRUPTED.shape.readsInterrupted });
type Abort = z.infer<typeof ABORT>;

const remedy =
  "Handle the request's 'error' event, or read it with pipeline(), and then remove partial files and release locks. If a library parses uploads, update it.";

export const abortKind: TrialKind<Abort> = {
  names: ['abort'],
  option: 'abort',
  schema: ABORT,
  isRace: false,
  rounds: [
    {
      rank: 42,
      plan: ({ profiles }) =>
        oneOfEachHandler(profiles.filter(({ body }) => body !== 'none')).map((profile) => ({
          trial: { kind: 'abort', ...sending(profile), readsInterrupted: true },
          profiles: [profile],
        })),
    },
  ],

  async play(trial, stage) {
    await stage.open(trial);
    const { tap } = stage;
    const sent = trial.sent[0] as Sent;
    tap.habits = { ...tap.habits, transient: [] };
    const started = stage.start({ ...sent, isCut: true });
    await sleep(WAIT_MS.beforeDisconnect);
    const interrupted = trial.readsInterrupted && stage.service.glance();
    started.disconnect();
    await sleep(WAIT_MS.forCleanup);
    const first = await stage.outcomeOf([await started.result], []);
    return { ...first, ...(interrupted && { interrupted }), retry: await stage.outcomeOf([await stage.retry(sent)]) };
  },

  baselines: (trial) => neverOnceAndTwice({ ...trial, kind: 'lose' }),

  assess(trial, observation, judge) {
    // As after a kill, data that no serial run writes is a leftover.
    const asKill = { ...trial, kind: 'kill', isUnobserved: true } as const;
    const withRecord = assessInterruption(asKill, observation, judge);
    // A record of the failure may stay, and nothing beside it.
    const { interrupted: _interrupted, ...without } = observation;
    return withRecord.objection === undefined ? withRecord : assessInterruption(asKill, without, judge);
  },

  diagnose: ({ profiles }) => ({ kind: 'leftover of an aborted body', culprit: profiles[0] as Profile, remedy }),

  // A proxy usually reads a short body whole before it calls the app.
  // All routes usually share the parser of those, while each has its own code for an upload.
  onCrash: ({ profiles: [profile] }) => ({
    kind: 'crash on an aborted body',
    remedy,
    ...(profile?.body === 'upload' ? { level: 'error', scope: 'route' } : { level: 'warning', scope: 'service' }),
  }),
  describe: ({ trial }) => `${trial.sent[0]?.name} lost its client in the middle of its body`,
};
