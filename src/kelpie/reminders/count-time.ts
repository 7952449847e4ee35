/**
 * Keeps the record of the clock of reminders, and with it the decision which node looks for due ones: the node that counts the time. When
 * its record stops changing, another node continues. Until the first one has noticed, both may look, which costs time and nothing else.
 */
import type { Transaction } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { listNodes } from '../ownership/registry-reads.js';
import type { Runtime } from '../runtime.js';
import { inTransaction } from '../storage/store.js';
import type { ClockRecord } from './reminder-clock.js';
import { clockRecord, reminderKeys } from './reminder-records.js';

/** Polls without a write after which a node that could reach the database has stopped. */
const SILENT_POLLS = 3;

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
  await inTransaction(runtime, 'end of the clock of reminders', async (transaction) => {
    const stored = await readRecord(transaction);
    if (stored === undefined || !isOwn(runtime, stored)) return;
    transaction.set(reminderKeys.clock, clockRecord.encode({ node: '', life: 0, leaseMicros: 0, ...reminderClock.count(stored) }));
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
  return unchangedMicros >= record.leaseMicros + config.storeMicros || isAlone(runtime);
}

/** Whether all other nodes have left the registry. */
async function isAlone(runtime: Runtime): Promise<boolean> {
  const nodes = await listNodes(runtime);
  return nodes.every(({ node, status }) => node === runtime.node || status === 'left');
}
