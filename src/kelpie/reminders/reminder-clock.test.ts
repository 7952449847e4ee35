import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Clock, Micros } from '../../core/ports.js';
import { type ClockRecord, ReminderClock } from './reminder-clock.js';
import { SECOND } from '../../core/time.js';

/** A clock whose monotonic side starts at `start`, and whose wall clock may be moved. */
class ManualClock implements Clock {
  wallOffset = 1_000_000 * SECOND;
  constructor(
    readonly now: () => Micros,
    readonly start: Micros,
  ) {}
  monotonicMicros = (): Micros => this.now() + this.start;
  wallMicros = (): Micros => this.now() + this.wallOffset;
  sleep = (): Promise<void> => Promise.reject(new Error('not used'));
  after = (): never => {
    throw new Error('not used');
  };
}

const writer = { node: 'n1', life: 1, leaseMicros: 8 * SECOND };

/** Steps of the node that counts and of one that follows. Writes take effect at any moment between their start and their end. */
const steps = fc.array(
  fc.record({
    kind: fc.constantFrom('write', 'read', 'pause'),
    beforeMicros: fc.integer({ min: 0, max: 2 * SECOND }),
    afterMicros: fc.integer({ min: 0, max: 2 * SECOND }),
  }),
  { minLength: 3, maxLength: 40 },
);

test('a node that follows knows the time between two bounds, however slow the database is', async () => {
  let informed = 0;
  await fc.assert(
    fc.asyncProperty(steps, async (taken) => {
      let now = 0;
      const [counting, following] = [new ManualClock(() => now, 5 * SECOND), new ManualClock(() => now, 77 * SECOND)];
      const counter = new ReminderClock(counting);
      const follower = new ReminderClock(following);
      let stored: ClockRecord | undefined;
      for (const { kind, beforeMicros, afterMicros } of taken) {
        const clock = kind === 'write' ? counting : following;
        const started = clock.monotonicMicros();
        const next = kind === 'write' ? { ...writer, ...counter.count(stored) } : undefined;
        now += beforeMicros;
        stored = next ?? stored;
        const read = stored;
        now += afterMicros;
        if (kind === 'pause' || read === undefined) continue;
        (kind === 'write' ? counter : follower).saw(read, started, clock.monotonicMicros());
        counter.lead(Number.POSITIVE_INFINITY);
        const time = counter.counted ?? 0;
        if (follower.known) {
          informed += 1;
          expect(await follower.latest()).toBeGreaterThanOrEqual(time);
        }
        expect(follower.earliest).toBeLessThanOrEqual(time);
      }
    }),
    { numRuns: 300 },
  );
  expect(informed).toBeGreaterThan(100);
});

test('a wall clock that jumps makes the time at most a thousandth faster or slower', () => {
  let now = 0;
  const machine = new ManualClock(() => now, 0);
  const clock = new ReminderClock(machine);
  const first = clock.count(undefined).micros;
  for (const jump of [3_600 * SECOND, -7_200 * SECOND]) {
    machine.wallOffset += jump;
    const before = clock.count(undefined).micros;
    now += 100 * SECOND;
    const passed = clock.count(undefined).micros - before;
    expect(Math.abs(passed - 100 * SECOND)).toBe(100_000);
    expect(Math.sign(passed - 100 * SECOND)).toBe(Math.sign(jump));
  }
  expect(first).toBe(1_000_000 * SECOND);
});

test('a node that has seen the clock run continues it, and any other one trusts its wall clock', () => {
  let now = 0;
  const counter = new ReminderClock(new ManualClock(() => now, 0));
  const [seen, fresh] = [new ManualClock(() => now, 9), new ManualClock(() => now, 9)];
  const follower = new ReminderClock(seen);
  let stored: ClockRecord | undefined;
  for (let i = 0; i < 4; i++) {
    stored = { ...writer, ...counter.count(stored) };
    follower.saw(stored, seen.monotonicMicros(), seen.monotonicMicros());
    now += SECOND;
  }
  seen.wallOffset += 3_600 * SECOND;
  fresh.wallOffset += 3_600 * SECOND;
  expect(follower.count(stored).micros).toBe(1_000_004 * SECOND);
  expect(new ReminderClock(fresh).count(stored).micros).toBe(1_003_604 * SECOND);
});

test('a node that continues the clock after an outage does not set it back', () => {
  let now = 0;
  const machine = new ManualClock(() => now, 0);
  const clock = new ReminderClock(machine);
  const recordOf = (version: number, seconds: number) => ({
    ...writer,
    version,
    micros: seconds * SECOND,
    storedMicros: (version - 1) * SECOND,
  });
  // The fourth version is written before the outage, and read after it.
  for (const [index, seconds] of [1, 2, 3, 60].entries()) {
    now = seconds * SECOND;
    clock.saw(recordOf(index + 1, index + 1), machine.monotonicMicros(), machine.monotonicMicros());
  }
  expect(clock.count(recordOf(5, 60)).micros).toBe(60 * SECOND);
});

test.each([
  ['the next record', (clock, now) => clock.saw({ ...writer, version: 3, micros: 40 * SECOND, storedMicros: 40 * SECOND }, now, now)],
  ['the end of all reads', (clock) => clock.stopReading()],
])('after an outage, a new reminder waits for %s, since another node may have set the clock back', async (_, end) => {
  let now = 0;
  const clock = new ReminderClock(new ManualClock(() => now, 0));
  for (const version of [1, 2, 3]) {
    now = version * SECOND;
    clock.saw({ ...writer, version, micros: now, storedMicros: now }, now, now);
  }
  await clock.closeLatest(8 * SECOND);
  now += 40 * SECOND;
  const waiting = clock.closeLatest(8 * SECOND).then(() => 'known');
  expect(await Promise.race([waiting, new Promise((resolve) => setImmediate(resolve, 'waiting'))])).toBe('waiting');
  end(clock, now);
  expect(await waiting).toBe('known');
});

test('a node that loses the race to continue the clock sets no reminder by its own attempt', async () => {
  let now = 0;
  const clock = new ReminderClock(new ManualClock(() => now, 0));
  const recordAt = (version) => ({ ...writer, version, micros: version * SECOND, storedMicros: version * SECOND });
  for (const version of [1, 2, 3]) {
    now = (version + 0.9) * SECOND;
    clock.saw(recordAt(version), now, now);
  }
  clock.count(recordAt(3));
  const latest = clock.closeLatest(5 * SECOND);
  now = 4 * SECOND;
  clock.saw(recordAt(4), now, now);
  clock.follow();
  expect(await latest).toBeGreaterThanOrEqual(now);
});

/** A follower that has read the versions 1 to 3, one each second. */
function following() {
  const time = { now: 0 };
  const clock = new ReminderClock(new ManualClock(() => time.now, 0));
  for (const version of [1, 2, 3]) {
    time.now = version * SECOND;
    clock.saw({ ...writer, version, micros: time.now, storedMicros: time.now - SECOND }, time.now, time.now);
  }
  return { time, clock };
}

test('a second handover does not give back the time that the first one has lost', () => {
  const { time, clock } = following();
  // Another node has continued the clock a second behind, and has set reminders by that time.
  time.now = 20 * SECOND;
  expect(clock.count({ ...writer, version: 9, micros: 19 * SECOND, storedMicros: 18 * SECOND }).micros).toBe(19 * SECOND);
});

test('a node that has missed many versions sets no reminder by its first, wide bounds', async () => {
  const { time, clock } = following();
  const read = (version, seconds) => {
    time.now = seconds * SECOND;
    clock.saw({ ...writer, version, micros: time.now, storedMicros: time.now - SECOND }, time.now, time.now);
  };
  time.now = 40 * SECOND;
  const latest = clock.closeLatest(5 * SECOND);
  for (const version of [40, 41, 42]) {
    read(version, version);
    await new Promise(setImmediate);
  }
  expect(await latest).toBeLessThan(47 * SECOND);
});

test('a node that tries again to continue the clock does not put it back', () => {
  const candidate = new ReminderClock(new ManualClock(() => 0, SECOND));
  const first = candidate.count(undefined);
  const ofAnother = { ...writer, version: 3, micros: first.micros + SECOND, storedMicros: first.micros };
  expect(candidate.count(ofAnother).micros).toBe(ofAnother.micros);
});

test('a node that stops before it has seen the clock run keeps nobody waiting', async () => {
  const clock = new ReminderClock(new ManualClock(() => 0, 0));
  const before = [clock.latest(), clock.closeLatest(SECOND)];
  clock.stopReading();
  const outcomes = await Promise.allSettled([...before, clock.latest(), clock.closeLatest(SECOND)]);
  expect(outcomes).toMatchObject(Array.from({ length: 4 }, () => ({ reason: { code: 'shutting-down' } })));
});

test('a node that stops after an outage sets reminders by the upper bound that it has', async () => {
  const { time, clock } = following();
  time.now = 40 * SECOND;
  clock.saw({ ...writer, version: 40, micros: time.now, storedMicros: time.now - SECOND }, time.now, time.now);
  const latest = clock.closeLatest(5 * SECOND);
  clock.stopReading();
  expect(await latest).toBeGreaterThanOrEqual(time.now);
});
