/**
 * The database is gone for longer than any lease or timeout, several times in a row, while all nodes stay up. Clients wait it out with calls and
 * reminders. What they start afterwards must be on time again, and no error may blame them for the outage.
 */
import type { Scenario } from '../../src/core/scenario.js';
import { SECOND } from '../../src/core/time.js';
import { Reminders } from '../../src/kelpie/reminders/reminders.js';
import { goalsOf, reminderGoals } from '../shared/builders/coverage-goals.js';
import { kelpieScenario } from '../shared/builders/kelpie-scenario.js';
import { allInvariantsExcept } from '../shared/builders/kelpie-system.js';
import { alarmType } from '../shared/workloads/alarm-actor.js';
import { AlarmClient, type AlarmOperation } from '../shared/workloads/alarm-client.js';
import { drawOperations, evenMoments, numbered } from '../shared/workloads/draw-operations.js';
import { notebookActors } from '../shared/workloads/notebook-actors.js';
import { NotebookClient, type NotebookOperation } from '../shared/workloads/notebook-client.js';

const NODES = 3;
const CLIENTS = 2;
const BOOK = 'notebook:b1';
const ALARMS = numbered('a', 3);
const CALL_MICROS = 90_000;
const ONCE = { kind: 'alarm', action: 'set', afterMicros: SECOND, everyMicros: SECOND, times: 1, failures: 0, spoils: false } as const;

type Operation = AlarmOperation | NotebookOperation;

const waiting = kelpieScenario({
  id: 'database-outages',
  summary: 'The database fails several times for longer than a lease, while calls wait and reminders are set',
  invariants: allInvariantsExcept('conservation'),
  sometimes: {
    ...goalsOf(reminderGoals, 'reminder delivered that was no longer due', 'reminder fired on another node than it was set on'),
  },
  offers: ['network', 'schedule', 'database'],
  // Other faults would excuse what the outages cause.
  faultFactor: 0.2,
  targetActor: BOOK,
  chaosMicros: [60 * SECOND],
  knobs: { reminderPollMicros: { min: SECOND / 2, max: SECOND, normal: SECOND } },
  program: ({ clock }) => ({ actors: [alarmType, ...notebookActors(clock)], services: [new Reminders()] }),
  openClient(context, { knobs: { callDepth } }) {
    const alarms = new AlarmClient(context);
    const notebooks = new NotebookClient(context, callDepth);
    const perform = (operation: Operation): Promise<void> =>
      operation.kind === 'alarm' ? alarms.perform(operation) : notebooks.perform(operation);
    return { alarms, notebooks, perform };
  },
  draw(random, chaosMicros) {
    const moments = evenMoments(random.fork('sizes').between(40, 60), chaosMicros);
    const operations = drawOperations(random, CLIENTS, moments, (own, slot, index): Operation => {
      if (own.chance(1, 3)) return { ...slot, kind: 'insist', book: BOOK, micros: CALL_MICROS };
      return { ...slot, ...ONCE, deadlineMicros: 10 * SECOND, alarm: own.pick(ALARMS), name: `r${index}` };
    });
    return { nodes: NODES, clients: CLIENTS, operations };
  },
  async verify({ alarms, notebooks }) {
    await Promise.all([notebooks.readUntilAnswered(BOOK), ...ALARMS.map((name) => alarms.waitUntilSilent(name))]);
  },
});

export const databaseOutages: Scenario = { ...waiting, mainFaults: { 'database/outage': 1 } };
