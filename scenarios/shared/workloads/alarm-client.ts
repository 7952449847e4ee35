/** A client of alarms (`alarm-actor.ts`): sets, replaces and cancels reminders, and waits until all have fired. */
import type { Json } from '../../../src/kelpie/values/json.js';
import type { Micros, Random } from '../../../src/core/ports.js';
import { type AlarmSetting, type AlarmView, alarm } from './alarm-actor.js';
import { type BaseOperation, numbered, type OperationSlot, pickHot } from './draw-operations.js';
import { agree, all, type AnswerCheck, hasFormOf, isExactly, isSorted, mustFail } from './answer-checks.js';
import { type HistoryEntry, LONG_DEADLINE_MICROS, MIGRATION_REFUSALS, type Outcome } from './history.js';
import type { WorkloadClient } from '../builders/kelpie-scenario.js';
import type { ClientContext } from '../builders/kelpie-system.js';
import { SECOND } from '../../../src/core/time.js';

export type AlarmOperation = BaseOperation & { readonly kind: 'alarm'; readonly alarm: string } & (
    | ({ readonly action: 'set'; readonly spoils: boolean } & AlarmSetting)
    | { readonly action: 'cancel'; readonly name: string }
    | { readonly action: 'erase' | 'read' }
    | { readonly action: 'migrate'; readonly to: string }
  );

const NAMES = numbered('r', 3);
const DISTANT_NAMES = numbered('d', 2);
const HOUR: Micros = 3_600 * SECOND;
const DAY: Micros = 24 * HOUR;
const ACTIONS = ['set', 'set', 'set', 'set', 'set', 'cancel', 'cancel', 'cancel', 'migrate', 'read', 'erase'] as const;
const AFTER_MICROS: readonly Micros[] = [0, 0, 500_000, SECOND, 2 * SECOND, 4 * SECOND, 8 * SECOND];
/** How often the last reader looks whether reminders are left, and for how long. Then `reminders-are-not-lost` judges what is left. */
const LOOK_MICROS: Micros = 500_000;
const PATIENCE_MICROS: Micros = 90 * SECOND;

/** @param nodes number of nodes to which an alarm may move. */
export function drawAlarmOperation(random: Random, slot: OperationSlot, alarms: readonly string[], nodes: number): AlarmOperation {
  const action = random.pick(ACTIONS);
  const on = { ...slot, kind: 'alarm', alarm: pickHot(random, alarms) } as const;
  switch (action) {
    case 'set':
      return {
        ...on,
        action,
        name: pickHot(random, NAMES),
        afterMicros: random.pick(AFTER_MICROS),
        everyMicros: random.between(SECOND, 2 * SECOND),
        times: random.pick([1, 1, 2, 4]),
        failures: random.pick([0, 0, 0, 0, 1, 2]),
        spoils: random.chance(1, 8),
      };
    case 'cancel':
      return { ...on, action, name: pickHot(random, NAMES) };
    case 'migrate':
      return { ...on, action, to: random.pick(numbered('n', nodes)) };
    case 'erase':
    case 'read':
      return { ...on, action };
  }
}

/** A reminder that is days away. Its name is none of `NAMES`, so only `erase` removes it. */
export function drawDistantAlarm(random: Random, slot: OperationSlot, alarms: readonly string[]): AlarmOperation {
  return {
    ...slot,
    kind: 'alarm',
    alarm: random.pick(alarms),
    action: 'set',
    name: random.pick(DISTANT_NAMES),
    afterMicros: random.between(HOUR, 30 * DAY),
    everyMicros: random.between(HOUR, 7 * DAY),
    times: random.pick([1, 2, 3]),
    failures: random.pick([0, 0, 1]),
    spoils: false,
  };
}

/** By when the distant reminders of these operations have rung for the last time. 0 if there are none. */
export function distantMicrosOf(operations: readonly AlarmOperation[]): Micros {
  const lastRingOf = (one: AlarmOperation): Micros =>
    one.action === 'set' && one.afterMicros >= HOUR ? one.afterMicros + (one.times - 1) * one.everyMicros : 0;
  return Math.max(0, ...operations.map(lastRingOf));
}

export class AlarmClient implements WorkloadClient<AlarmOperation> {
  readonly #context: ClientContext;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  async perform(operation: AlarmOperation): Promise<void> {
    const { op, action, deadlineMicros } = operation;
    const { client, history } = this.#context;
    const actor = alarm(operation.alarm);
    if (action === 'read') {
      await history.record(readEntry(op, operation.alarm), () => this.#read(operation.alarm, deadlineMicros));
      return;
    }
    if (action === 'migrate') {
      const { to } = operation;
      await history.record(
        { op, kind: action, args: { actor: actor.key, to }, refusals: MIGRATION_REFUSALS, answer: isExactly(null) },
        () => client.migrate(actor, to, { deadlineMicros }),
      );
      return;
    }
    const spoils = action === 'set' && operation.spoils;
    const entry: HistoryEntry<Json> = {
      op,
      kind: action,
      args: operation,
      writes: [actor.key],
      ...(spoils ? { refusals: ['invalid-argument'] } : {}),
      answer: spoils ? mustFail : action === 'cancel' ? CANCELLED : isExactly(null),
    };
    await history.record(entry, () => client.invoke(actor, action, operation, { deadlineMicros }));
  }

  /** Waits until no reminder of the alarm is left. */
  async waitUntilSilent(name: string): Promise<void> {
    const { platform } = this.#context;
    const until = platform.clock.monotonicMicros() + PATIENCE_MICROS;
    while (platform.clock.monotonicMicros() < until) {
      const { open } = await this.readUntilAnswered(name);
      if (open.length === 0) return;
      await platform.clock.sleep(LOOK_MICROS);
    }
  }

  readUntilAnswered(name: string): Promise<AlarmView> {
    return this.#context.history.recordUntilSuccess(
      (op) => readEntry(op, name),
      () => this.#read(name, LONG_DEADLINE_MICROS),
    );
  }

  /** The actor answers `read` with an `AlarmView`. */
  #read(name: string, deadlineMicros: Micros): Promise<Outcome<AlarmView>> {
    return this.#context.client.invoke(alarm(name), 'read', null, { deadlineMicros }) as Promise<Outcome<AlarmView>>;
  }
}

const CANCELLED = all(hasFormOf({ cancelled: false, expected: false }), agree('cancelled', 'expected'));
const VIEW: AnswerCheck = all(
  hasFormOf({ stateSequence: 0, keysSequence: 0, marks: [''], open: [''], expected: [''] }),
  isSorted('marks'),
  agree('open', 'expected'),
);

const readEntry = (op: string, name: string): HistoryEntry<AlarmView> => ({
  op,
  kind: 'read',
  args: { alarm: name },
  answer: VIEW,
  shows: ({ marks }) => ({ target: alarm(name).key, marks }),
});
