/**
 * Keeps the record of the clock of reminders, and with it the decision which node looks for due ones: the node that counts the time. When
 * its record stops changing, another node continues. Until the first one has noticed, both may look, which costs time and nothing else.
 */
import type { Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { listNodes, readNodes } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import type { NodeRecord } from '../storage/records.js';
import { inTransaction } from '../storage/store.js';
import type { ClockRecord } from './reminder-clock.js';
import { clockRecord, reminderKeys } from './reminder-records.js';

/** Polls without a write after which a node that could reach the database has stopped. */
const SILENT_POLLS = 3;
const WITNESSES_MAX = 100;

/** Reads the record, and writes it if this node counts or has to. Errors: `store-unavailable`. */
export async function countTime(runtime: Runtime): Promise<void> {
  const { reminderClock, node, incarnation: life, platform, config, emitter } = runtime;
  const leaseMicros = SILENT_POLLS * config.reminderPollMicros + config.storeMicros;
  const startedMicros = platform.clock.monotonicMicros();
  const countedBefore = reminderClock.counted !== undefined;
  const how = reminderClock.known ? 'continued' : 'wall-clock';
  try {
    const { value: record } = await inTransaction(runtime, 'clock of reminders', async (transaction) => {
      const stored = await readRecord(transaction);
      if (stored !== undefined && !isOwn(runtime, stored) && !(await hasStopped(runtime, stored))) return stored;
      const next = { node, life, leaseMicros, ...reminderClock.count(stored) };
      emitter.assert(
        stored === undefined || (next.version === stored.version + 1 && next.micros >= stored.micros),
        'the clock of reminders never goes back',
      );
      emitter.assert(next.storedMicros <= next.micros, 'the version before was stored before this one');
      transaction.set(reminderKeys.clock, clockRecord.encode(next));
      return next;
    });
    reminderClock.saw(record, startedMicros, platform.clock.monotonicMicros());
    if (isOwn(runtime, record)) {
      // The others wait for one poll more, and count from their first read of the record, which is later.
      reminderClock.lead(startedMicros + leaseMicros - config.reminderPollMicros);
      if (!countedBefore) emitter.emit({ type: 'reminder.clock', how, micros: record.micros, clockVersion: record.version });
    } else {
      reminderClock.follow();
    }
  } catch (error) {
    // Another node may count. This one has not told the others that it does.
    if (!countedBefore) reminderClock.follow();
    throw error;
  }
}

/** Lets another node continue at once. Errors: `store-unavailable`. */
export async function stopCounting(runtime: Runtime): Promise<void> {
  const { reminderClock } = runtime;
  if (reminderClock.counted === undefined) return;
  // A node knows the time after two new versions. One that has only just started could not continue without this one.
  await countTime(runtime);
  await inTransaction(runtime, 'end of the clock of reminders', async (transaction) => {
    const stored = await readRecord(transaction);
    if (stored === undefined || !isOwn(runtime, stored)) return;
    const witnesses = otherProcesses(runtime, await readNodes(transaction.snapshot));
    const stopped = { node: '', life: 0, leaseMicros: 0, ...(witnesses.length <= WITNESSES_MAX && { witnesses }) };
    transaction.set(reminderKeys.clock, clockRecord.encode({ ...stopped, ...reminderClock.count(stored) }));
  });
  reminderClock.follow();
}

/** A damaged record counts as none: reminders must not end with it. */
async function readRecord(transaction: Transaction): Promise<ClockRecord | undefined> {
  const stored = await transaction.get(reminderKeys.clock);
  try {
    return clockRecord.decode(stored);
  } catch (error) {
    if (error instanceof KelpieError && error.code === 'corrupted') return undefined;
    throw error;
  }
}

const isOwn = ({ node, incarnation }: Runtime, record: ClockRecord): boolean => record.node === node && record.life === incarnation;

/** Whether the node that counted has stopped, so that this one has to continue. */
async function hasStopped(runtime: Runtime, record: ClockRecord): Promise<boolean> {
  const { reminderClock, config } = runtime;
  const unchangedMicros = reminderClock.unchangedMicros(record);
  if (reminderClock.known) return unchangedMicros >= record.leaseMicros;
  // A node that has seen the clock run knows the time better than a wall clock does, so it goes first.
  return unchangedMicros >= record.leaseMicros + config.storeMicros || hasNoWitness(runtime, record);
}

/** A process that was declared failed registers again, and still knows the time. */
const otherProcesses = (runtime: Runtime, nodes: readonly NodeRecord[]): readonly string[] =>
  nodes.filter(({ node, status }) => node !== runtime.node && status !== 'left').map(({ boot, firstBoot = boot }) => firstBoot);

/** Whether no other node can have seen the clock run, as after a restart of the whole cluster. */
async function hasNoWitness(runtime: Runtime, { witnesses }: ClockRecord): Promise<boolean> {
  return otherProcesses(runtime, await listNodes(runtime)).every((process) => witnesses?.includes(process) === false);
}

export { SILENT_POLLS };
