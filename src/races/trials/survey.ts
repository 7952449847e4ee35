/** Watches the service without requests. */
import { z } from 'zod';
import type { Message, Survey } from '../observation.js';
import type { TrialStage } from '../service/stage.js';
import { sleep } from '../service/waiting.js';
import { TRIAL_FIELDS } from '../trial.js';
import { declaredInstances } from '../worker-instances.js';
import type { Player } from './trial-kind.js';

/** Long enough to see twice what a service does every 30 s. */
const IDLE_MS = 64_000;

const IDLE = z.strictObject({ kind: z.literal('idle'), ...TRIAL_FIELDS });

export const SURVEY: z.infer<typeof IDLE> = { kind: 'idle', before: [], sent: [], instances: 1 };

async function watch({ service, tap }: TrialStage): Promise<Pick<Survey, 'states' | 'messages' | 'ofOtherHosts'>> {
  const states = [await service.state()];
  const messages: Message[] = [];
  const ofOtherHosts: Message[] = [];
  tap.onOtherHost = (message) => void ofOtherHosts.push(message);
  const begunMs = tap.nowMs();
  for (let half = 0; half < 2; half++) {
    const seen = tap.begin();
    const offsetMs = tap.nowMs() - begunMs;
    await sleep(IDLE_MS / 2);
    messages.push(...seen.map((one) => ({ ...one, atMs: offsetMs + one.atMs })));
    states.push(await service.state());
  }
  tap.onOtherHost = undefined;
  return { states, messages, ofOtherHosts };
}

export const surveyPlayer: Player<typeof SURVEY> = {
  names: ['idle'],
  schema: IDLE,
  async play(trial, stage) {
    await stage.open(trial);
    const { service } = stage;
    const {
      skip = [],
      events = [],
      retried = [],
      ignore = [],
      bestEffort = [],
      instances = 2,
      hosts = {},
      settleMs,
      gracePeriodMs,
      drainMs,
      diskBytes,
      setUp = [],
    } = service.definition;
    const hasSetup = typeof setUp === 'function' || setUp.length > 0;
    const isUseful = service.stores.length > 0 && (hasSetup || service.hasMigrated);
    const survey: Survey = {
      ...(await watch(stage)),
      workers: [...stage.tap.workers],
      requests: service.data.assignedTo(service.named.facts),
      unusable: service.named.unusable,
      rejectedInSetup: service.rejectedInSetup,
      setupSteps: service.setupMessages.map((messages) => messages.filter(({ isStep }) => isStep)),
      portAdvice: service.hosts.portAdvice,
      collections: service.stores.flatMap(({ collections = [] }) => collections),
      snapshot: { isUseful, obstacle: service.againstSnapshot },
      durationMs: IDLE_MS,
      writesAtStart: service.writesAtStart,
      options: {
        skip,
        events,
        retried,
        ignore,
        bestEffort,
        rules: Object.keys(service.definition.rules ?? {}),
        instances,
        workerInstances: declaredInstances(hosts),
        settleMs,
        gracePeriodMs,
        drainMs,
        diskBytes,
        hasSetup,
        looseResponses: service.definition.looseResponses,
        date: service.definition.date,
      },
    };
    return { results: [], state: [], survey };
  },
};
