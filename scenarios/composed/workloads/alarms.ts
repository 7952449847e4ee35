/** Clients set, replace and cancel reminders. Those that are still set at the end of a round meet its restart and the next round. */
import { AlarmClient, type AlarmOperation, drawAlarmOperation } from '../../shared/workloads/alarm-client.js';
import { numbered } from '../../shared/workloads/draw-operations.js';
import type { WorkloadPart } from '../parts.js';
import { drawInRounds, performInTime } from './moments.js';

const ALARMS = numbered('a', 3);

export const alarms: WorkloadPart<AlarmOperation> = {
  name: 'alarms',
  kinds: ['alarm'],
  draw: (random, sizes) =>
    drawInRounds(random, sizes, 6, (own, slot) => drawAlarmOperation(own, slot, ALARMS.slice(0, sizes.actorsMax), sizes.nodes)),
  perform: (user, operations) => performInTime(user, operations, (operation) => new AlarmClient(user).perform(operation)),
  async finish(user) {
    await Promise.all(ALARMS.map((name) => new AlarmClient(user).waitUntilSilent(name)));
  },
  async readBack(user) {
    await Promise.all(ALARMS.map((name) => new AlarmClient(user).readUntilAnswered(name)));
  },
};
