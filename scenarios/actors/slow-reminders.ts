/** Reminders repeat while reads of the database take longer than an invocation may. A run that was stopped meanwhile must start no code. */
import { SECOND } from '../../src/core/time.js';
import type { Scenario } from '../../src/core/scenario.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { goalsOf, reminderGoals } from '../shared/builders/coverage-goals.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { alarmType } from '../shared/workloads/alarm-actor.js';
import { AlarmClient, type AlarmOperation } from '../shared/workloads/alarm-client.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';

const ALARMS = numbered('a', 3);
const REPEATING = { kind: 'alarm', action: 'set', afterMicros: 0, everyMicros: SECOND, times: 4, failures: 0, spoils: false } as const;

const scenario = kelpieScenario({
  id: 'slow-reminders',
  summary: 'Reminders come due while reads of the database outlast the timeout of an invocation',
  invariants: allInvariantsExcept('conservation'),
  sometimes: goalsOf(reminderGoals, 'reminder that had failed, fired'),
  offers: ['process', 'schedule', 'database'],
  faultFactor: 0.5,
  targetActor: 'alarm:a1',
  chaosMicros: [10 * SECOND],
  knobs: {
    invocationMicros: { min: SECOND / 2, max: SECOND, normal: SECOND / 2 },
    reminderPollMicros: { min: 200_000, max: SECOND, normal: 300_000 },
  },
  program: () => ({ actors: [alarmType], services: [new Reminders()] }),
  openClient: (context) => new AlarmClient(context),
  draw(random, chaosMicros) {
    const moments = evenMoments(random.fork('sizes').between(6, 9), chaosMicros / 2);
    const operations = drawOperations(
      random,
      2,
      moments,
      (own, slot, index): AlarmOperation => ({ ...slot, ...REPEATING, alarm: own.pick(ALARMS), name: `r${index}` }),
    );
    return { nodes: 3, clients: 2, operations };
  },
  async verify(user) {
    await Promise.all(ALARMS.map((name) => user.waitUntilSilent(name)));
  },
});

export const slowReminders: Scenario = { ...scenario, network: STEADY_NETWORK, mainFaults: { 'database/slow-read': 4 } };
