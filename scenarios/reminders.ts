/**
 * Durable timers. Clients set, replace and cancel reminders, some of which repeat or fail at first. Meanwhile nodes die and return, actors move,
 * and clocks jump. Every due time must take effect once, and after healing all reminders must fire.
 */
import type { KelpieParts } from '../src/kelpie/parts.js';
import { Migrations } from '../src/kelpie/migration/migrations.js';
import { Reminders } from '../src/kelpie/reminders/reminders.js';
import { alarmType } from './workloads/alarm-actor.js';
import { AlarmClient, drawAlarmOperation } from './workloads/alarm-client.js';
import { reminderGoals } from './builders/coverage-goals.js';
import { drawBurstMoments, drawOperations, numbered } from './workloads/draw-operations.js';
import { kelpieScenario } from './builders/kelpie-scenario.js';
import { allInvariantsExcept } from './builders/kelpie-system.js';
import type { Scenario } from '../src/core/scenario.js';
import { SECOND } from '../src/core/time.js';

const NODES = 3;
const ALARMS = numbered('a', 2);

export const reminders: Scenario<KelpieParts> = kelpieScenario({
  id: 'reminders',
  summary: 'Durable timers are set, replaced, cancelled and moved, and each due time must take effect once',
  invariants: allInvariantsExcept('conservation'),
  sometimes: reminderGoals,
  targetActor: 'alarm:a1',
  chaosMicros: [4 * SECOND, 8 * SECOND, 16 * SECOND],
  knobs: { reminderPollMicros: { min: 100_000, max: SECOND, normal: 300_000 } },
  program: () => ({ actors: [alarmType], services: [new Migrations(), new Reminders()] }),
  openClient: (context) => new AlarmClient(context),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(6, 20), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot) => drawAlarmOperation(own, slot, ALARMS, NODES));
    return { nodes: NODES, clients: 3, operations };
  },
  async verify(user) {
    await Promise.all(ALARMS.map((name) => user.waitUntilSilent(name)));
  },
});
