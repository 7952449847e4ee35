/**
 * An operation that calls other actors runs again: after a kill or a lost response that is aimed at one of its calls, or after its own error. Each
 * call must take effect once, and a run that takes another path must not go unnoticed.
 */
import { repeatPrefixes } from '../../src/kelpie/storage/keys.js';
import type { ActorRef } from '../../src/kelpie/values/ids.js';
import type { Json } from '../../src/kelpie/values/json.js';
import { add, type CellContext, type Code } from './rig/cells.js';
import { breaking, drill, LOSES_LEASES, type Step } from './rig/drill.js';
import { MOMENT_MICROS } from './rig/rig.js';
import { BINDING_STEPS } from './repeated-calls/bindings.js';
import { COMPENSATION_STEPS } from './repeated-calls/compensations.js';
import { RECORD_STEPS } from './repeated-calls/recorded.js';
import { REMINDER_STEPS } from './repeated-calls/reminders.js';
import { INTERRUPTED, INTERRUPTIONS, MISMATCH, Setting, thenDropping, thenFailing } from './repeated-calls/setting.js';

const CALLS = 3;

const interrupted: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  for (const [name, interrupt] of rig.random.shuffle(Object.entries(INTERRUPTIONS))) {
    const { caller, a } = await setting.next();
    const aimedAt = rig.random.between(1, CALLS);
    let isAhead = true;
    // A long result is stored apart from its entry.
    const padded: Code = (ctx, place) => [add(ctx, place), 'x'.repeat(Number(ctx.state) === 2 ? 1_000 : 0)];
    const code: Code = async (ctx, place) => {
      const results = [];
      for (let nth = 0; nth <= CALLS; nth++) {
        if (nth === aimedAt && isAhead) {
          isAhead = false;
          interrupt(setting);
        }
        if (nth < CALLS) results.push(((await rig.codes.call(ctx, a, padded)) as readonly Json[])[0] ?? null);
      }
      return [add(ctx, place), results];
    };
    const outcome = await rig.call(caller, code, rig.random.chance(1, 2) ? { requestId: 'r' } : {});
    await rig.sleep(MOMENT_MICROS);
    rig.expect(
      [`an operation and its effects after ${name}`, `at call ${aimedAt}`],
      [outcome, await setting.totals(caller, a)],
      [
        [1, [1, 2, 3]],
        [1, CALLS],
      ],
    );
    rig.store.onCommit = undefined;
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
  rig.expect('the journals that are left', (await rig.store.keys(repeatPrefixes.JOURNALS)).length, 0);
});

type Path = (call: (target: ActorRef, code?: Code, argument?: Json) => Promise<Json>, a: ActorRef, b: ActorRef) => Promise<unknown>;

/** The second run, after a first that has added 1 to `a` twice. Then how it differs, and the totals. */
const PATHS: readonly (readonly [Path, readonly string[], readonly number[]])[] = [
  [(call, a) => call(a).then(() => call(a)), [], [2, 0]],
  [
    (call, a, b) =>
      call(a)
        .then(() => call(a))
        .then(() => call(b)),
    [],
    [2, 1],
  ],
  [(call, a, b) => call(a).then(() => call(b)), ['replaced'], [2, 0]],
  [(call, a) => call(a).then(() => call(a, add, 5)), ['changed'], [2, 0]],
  [(call, a) => call(a), ['omitted'], [2, 0]],
  [() => Promise.resolve(), ['omitted'], [2, 0]],
];

const diverging: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const callOf =
    (ctx: CellContext): Parameters<Path>[0] =>
    (target, code = add, argument = null) =>
      rig.codes.call(ctx, target, code, argument);
  for (const [path, mismatches, totals] of PATHS) {
    const { caller, a, b } = await setting.next();
    const sinceMicros = rig.now;
    const first = thenFailing((ctx) => callOf(ctx)(a).then(() => callOf(ctx)(a)));
    rig.expect('a run that throws after its calls', await setting.send(caller, first), INTERRUPTED);
    await setting.forget();
    // Code that catches the rejection must not get past it.
    const outcome = await setting.send(caller, (ctx) =>
      path(callOf(ctx), a, b).then(
        () => null,
        () => null,
      ),
    );
    const expected = [mismatches.length > 0 ? MISMATCH : null, mismatches, totals];
    rig.expect(
      'the next run, its reported differences, and the totals',
      [outcome, setting.mismatches(sinceMicros), await setting.totals(a, b)],
      expected,
    );
  }
};

export const repeatedCalls = drill({
  id: 'repeated-calls',
  summary: 'Kills, lost responses and errors are aimed at calls between actors, whose repeats take the same path or another',
  steps: {
    interrupted,
    diverging: thenDropping(diverging),
    ...BINDING_STEPS,
    ...COMPENSATION_STEPS,
    ...RECORD_STEPS,
    ...REMINDER_STEPS,
  },
});
