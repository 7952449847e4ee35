/**
 * Durable timers. Clients set, replace and cancel reminders, some of which repeat or fail at first. Meanwhile nodes die and return, actors move,
 * and clocks jump. Every due time must take effect once, and after healing all reminders must fire. Some seeds then let weeks pass.
 */
import { Migrations } from '../../src/kelpie/migration/migrations.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import { alarmType } from '../shared/workloads/alarm-actor.js';
import {
  AlarmClient,
  type AlarmOperation,
  distantMicrosOf,
  drawAlarmOperation,
  drawDistantAlarm,
} from '../shared/workloads/alarm-client.js';
import { distantReminderGoal } from '../shared/days/distant-reminder-goal.js';
import { reminderGoals } from '../shared/builders/coverage-goals.js';
import { drawBurstMoments, drawOperations, numbered } from '../shared/workloads/draw-operations.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';

const NODES = 3;
const DISTANT_MAX = 2;
const ALARMS = numbered('a', 2);

export const reminders: Scenario = kelpieScenario({
  id: 'reminders',
  summary: 'Durable timers are set, replaced, cancelled and moved, and each due time must take effect once',
  invariants: allInvariantsExcept('conservation'),
  sometimes: { ...reminderGoals, 'reminder fired after days had passed': distantReminderGoal },
  targetActor: 'alarm:a1',
  chaosMicros: [4 * SECOND, 8 * SECOND, 16 * SECOND],
  knobs: { reminderPollMicros: { min: 100_000, max: SECOND, normal: 300_000 } },
  program: () => ({ actors: [alarmType], services: [new Migrations(), new Reminders()] }),
  openClient: (context) => new AlarmClient(context),
  draw(random, chaosMicros) {
    const moments = drawBurstMoments(random.fork('moments'), random.fork('sizes').between(6, 20), chaosMicros);
    const operations = drawOperations(random, 3, moments, (own, slot) => drawAlarmOperation(own, slot, ALARMS, NODES));
    const days = random.fork('days');
    // The seed keeps its moments and clients, and a few of its operations set a distant reminder instead.
    const distant = new Set(days.chance(1, 2) ? days.shuffle(operations).slice(0, days.between(1, DISTANT_MAX)) : []);
    const replaced = (one: AlarmOperation): AlarmOperation => {
      const { op, client, atMicros, deadlineMicros } = one;
      return distant.has(one) ? drawDistantAlarm(days, { op, client, atMicros, deadlineMicros }, ALARMS) : one;
    };
    return { nodes: NODES, clients: 3, operations: operations.map(replaced) };
  },
  async verify(user, { operations }, days) {
    const distantMicros = distantMicrosOf(operations);
    if (distantMicros > 0) await days.sleep(distantMicros);
    await Promise.all(ALARMS.map((name) => user.waitUntilSilent(name)));
  },
});
