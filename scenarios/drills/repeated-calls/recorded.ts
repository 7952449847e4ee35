/** What a repeat gets again: the time and randomness of `ctx`, long results and errors, the order of parallel calls, and the results of `ctx.record`. */
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { ActorRef } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { add, cell, type CellContext, type Code } from '../rig/cells.js';
import { breaking, LOSES_LEASES, type Step } from '../rig/drill.js';
import { MOMENT_MICROS } from '../rig/rig.js';
import { INTERRUPTED, interruption, INTERRUPTIONS, rejection, Setting, thenDropping, thenFailing, unless } from './setting.js';

/** Adds 1, whatever its argument is. */
const count: Code = (ctx, place) => add(ctx, { ...place, argument: 1 });

/** The arguments hold the time and random values. */
const stamped: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
    const { caller, a, b } = await setting.next();
    let isAhead = true;
    const keep: Code = (ctx, { argument }) => void (ctx.state = [ctx.state ?? null, argument]);
    const code: Code = async (ctx) => {
      const random = ctx.random.fork('own');
      const items = [1, 2, 3, 4, 5];
      const stamp = [
        ctx.wallMicros(),
        random.int(99),
        random.between(5, 99),
        random.chance(1, 2),
        random.pick(items),
        random.shuffle(items),
        [...random.bytes(caller.id.endsWith('1') ? 800 : 4)],
      ];
      await rig.codes.call(ctx, a, keep, stamp);
      await rig.codes.call(ctx, cell('third'), add, ctx.wallMicros() % 1_000);
      if (isAhead) {
        isAhead = false;
        interrupt(setting);
      }
      await rig.codes.call(ctx, b, keep, stamp);
      return (ctx.state = stamp);
    };
    const stamp = await rig.call(caller, code, { requestId: `stamped-${caller.id}` });
    await rig.sleep(MOMENT_MICROS);
    rig.expect(`the stamps that two actors have after ${name}`, await setting.totals(a, b), [
      [0, stamp],
      [0, stamp],
    ]);
    rig.store.onCommit = undefined;
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
});

/** Only the second run passes on what it has drawn before its first call, and that is more than one value of the database holds. */
const drawnEarly: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next();
  let runs = 0;
  const code: Code = async (ctx) => {
    const drawn = [...ctx.random.bytes(30_000).subarray(-8)];
    await rig.codes.call(ctx, a, count);
    if (runs > 1) await rig.codes.call(ctx, b, count, drawn);
    if (runs < 3) throw interruption();
  };
  for (const expected of [INTERRUPTED, INTERRUPTED, null]) {
    runs += 1;
    rig.expect(`run ${runs}`, await setting.send(caller, code), expected);
  }
  rig.expect('its effects', await setting.totals(a, b), [1, 1]);
};

/** A repeat sends a rejected call again, and must keep the random values on which a later call rests. */
const drawnForLater: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next();
  let isFrozen = true;
  const deposit = unless(() => isFrozen);
  const code: Code = async (ctx) => {
    const drawn = ctx.random.int(1_000_000);
    await rig.codes.call(ctx, a, count);
    await Promise.all([rig.codes.call(ctx, b, deposit), rig.codes.call(ctx, a, count, drawn)]).catch(() => Promise.reject(interruption()));
  };
  await setting.send(caller, code);
  await setting.forget();
  isFrozen = false;
  rig.expect('its repeat, and the effects', [await setting.send(caller, code), await setting.totals(a, b)], [null, [2, 1]]);
};

/** The journal has room for two long entries and a shorter one. It cuts a further error, and leaves a further result to the called actor. */
const long: Step = async (rig) => {
  const setting = await new Setting(rig, { capacities: { journalBytes: 9_000, chunkBytes: 2_000 } }).start();
  const { caller, a } = await setting.next();
  let letter = 'a';
  const text: Code = (ctx, place) => [count(ctx, place), letter.repeat(3_000)][1];
  const failure =
    (length: number): Code =>
    () =>
      Promise.reject(rejection(letter.repeat(length)));
  const calls = [text, failure(3_000), failure(3_000), failure(1_500), text];
  const runs: string[] = [];
  const code = thenFailing(async (ctx) => {
    const seen: string[] = [];
    for (const one of calls) {
      const got = await rig.codes.call(ctx, a, one, ctx.wallMicros()).catch((error: unknown) => KelpieError.from(error).message);
      seen.push(got as string);
    }
    runs.push(seen.map((got) => `${got.length}${got[0]}`).join(' '));
  });
  for (letter of ['a', 'b', 'c']) {
    await setting.send(caller, code);
    await setting.forget();
  }
  const repeated = '3000a 3000a 1000a 1500a 3000a';
  rig.expect('what three runs get', runs, ['3000a 3000a 3000a 1500a 3000a', repeated, repeated]);
};

const recorded: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
    const { caller, a } = await setting.next();
    const keys: number[] = [];
    let isAhead = true;
    const code: Code = async (ctx) => {
      const key = ctx.random.int(1_000_000);
      const [amount] = await ctx.record('charge', async () => [keys.push(key), ctx.random.int(1_000_000)]);
      const nothing = await ctx.record('mail', () => {
        // A repeat does not run this, so its later values must not depend on this one.
        ctx.random.int(1_000_000);
        keys.push(key);
      });
      await rig.codes.call(ctx, a, count, ctx.random.int(1_000_000));
      if (isAhead) {
        isAhead = false;
        interrupt(setting);
      }
      await rig.codes.call(ctx, a, count);
      return [amount, nothing === undefined, key];
    };
    const outcome = await rig.call(caller, code, { requestId: 'r' });
    await rig.sleep(MOMENT_MICROS);
    rig.expect(
      `the recorded results after ${name}, and how often their functions ran`,
      [outcome, keys.length],
      [[1, true, keys[0] ?? 0], 2],
    );
    rig.store.onCommit = undefined;
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
});

/** However many records rest on random values, the next run gets them all. It waits for nothing. */
const manyRecords: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a } = await setting.next();
  let runs = 0;
  const code: Code = async (ctx) => {
    runs += 1;
    for (const name of ['a', 'b', 'c']) {
      const key = ctx.random.int(1_000_000);
      await ctx.record(name, () => key);
      await Promise.all([1, 2].map(() => rig.codes.call(ctx, a, count)));
    }
  };
  await setting.send(caller, thenFailing(code));
  await rig.sleep(MOMENT_MICROS);
  const startMicros = rig.now;
  rig.expect('a repeat of three records, and all runs', [await setting.send(caller, code), runs], [null, 2]);
  rig.expectTime('its time', rig.now - startMicros, 0, 3 * MOMENT_MICROS);
};

/** Each chain makes its second call when its first has ended, and the first of them is the slowest only in the first run. */
const parallel: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  const slow: Code = (ctx, place) => place.clock.sleep(Number(place.argument)).then(() => count(ctx, place));
  const slowest: Code = (ctx, place) => slow(ctx, { ...place, argument: 2 * MOMENT_MICROS });
  for (const [name, interrupt] of Object.entries(INTERRUPTIONS)) {
    const { caller, a, b } = await setting.next();
    let isAhead = true;
    const chain = async (ctx: CellContext, first: ActorRef, micros: number): Promise<void> => {
      const result = await rig.codes.call(ctx, first, slow, micros);
      if (micros === 0) await ctx.kv.get('something slower than a repeated result');
      await rig.codes.call(ctx, a, micros === 0 ? slowest : count, [first.id, result, ctx.wallMicros()]);
    };
    const code: Code = async (ctx) => {
      await Promise.all([chain(ctx, b, MOMENT_MICROS), chain(ctx, cell(`other-${b.id}`), 0)]);
      if (isAhead) {
        isAhead = false;
        interrupt(setting);
      }
      await rig.codes.call(ctx, b, count);
    };
    const outcome = await rig.call(caller, code, { requestId: 'r' });
    await rig.sleep(MOMENT_MICROS);
    rig.expect(`parallel chains after ${name}, and their effects`, [outcome, await setting.totals(a, b)], [null, [2, 2]]);
    rig.store.onCommit = undefined;
  }
  const { caller, a, b } = await setting.next();
  const calls = (ctx: CellContext): readonly (() => Promise<Json>)[] => [a, b].map((actor) => () => rig.codes.call(ctx, actor, count));
  await setting.send(
    caller,
    thenFailing((ctx) => Promise.all(calls(ctx).map((call) => call()))),
  );
  const inTurn: Code = async (ctx) => {
    for (const call of calls(ctx)) await call();
  };
  rig.expect('the same calls one after the other', [await setting.send(caller, inTurn), await setting.totals(a, b)], [null, [1, 1]]);
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
});

export const RECORD_STEPS: Readonly<Record<string, Step>> = {
  'drawn early': drawnEarly,
  'drawn for later': drawnForLater,
  stamped,
  long: thenDropping(long),
  recorded,
  'many records': manyRecords,
  parallel,
};
