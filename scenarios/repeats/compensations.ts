/** Runs that react to a failed call with another. Their repeats must neither make nor lose money. */
import { repeatPrefixes } from '../../src/kelpie/storage/keys.js';
import { decodeRecord, encodeRecord } from '../../src/kelpie/storage/sealed.js';
import type { JournalEntry } from '../../src/kelpie/repeats/journal-entries.js';
import { add, cell, type Code } from '../drills/cells.js';
import type { Step } from '../drills/drill.js';
import { MOMENT_MICROS, settled } from '../drills/rig.js';
import { CALLER, REJECTED, Setting, thenFailing, transferOf, unless } from './setting.js';

const refunded =
  (isStrict: boolean): Step =>
  async (rig) => {
    const setting = await new Setting(rig).start();
    const { caller, a, b } = await setting.next(isStrict);
    let isFrozen = true;
    const transfer = transferOf(
      rig,
      a,
      b,
      unless(() => isFrozen),
    );
    for (let run = 1; run <= 3; run++) {
      let isKilled = run > 1 || rig.random.chance(1, 2);
      const code: Code = async (ctx, place) => {
        if (isKilled) return transfer(ctx, place);
        await settled(() => transfer(ctx, place));
        isKilled = true;
        isFrozen = false;
        rig.platform.clock.after(0, () => setting.restart(CALLER));
        return place.clock.sleep(MOMENT_MICROS);
      };
      const outcome = await rig.call(caller, code, { requestId: 'r' });
      rig.expect(
        `run ${run} of a transfer, and the balances`,
        [outcome, await setting.totals(a, b)],
        [REJECTED, [0, 0]],
        ['unknown invalid-argument', [0, 0]],
      );
      isFrozen = false;
      await setting.forget();
    }
  };

/** Of two withdrawals, a run refunds only one. No repeat may make the other again, and the deposit may still succeed. */
const halfRefunded: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(false);
  let isFrozen = true;
  const transfer = transferOf(
    rig,
    a,
    cell('frozen'),
    unless(() => isFrozen),
  );
  const code: Code = (ctx, place) => rig.codes.call(ctx, b, add, -30).then(() => transfer(ctx, place));
  for (const expected of [REJECTED, REJECTED, null]) {
    isFrozen = expected !== null;
    rig.expect('a run, and the balances', [await setting.send(caller, code), await setting.totals(a, b)], [expected, [0, -30]]);
    await setting.forget();
  }
};

/** Its amounts have opposite signs, with a rejected one between them, but none undoes another. */
const imported: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const isStrict of [false, true]) {
    const { caller, a } = await setting.next(isStrict);
    const post: Code = (ctx, place) => unless(() => place.argument === null)(ctx, { ...place, argument: 1 });
    const load: Code = async (ctx) => {
      for (const amount of [30, null, -30, 12]) await settled(() => rig.codes.call(ctx, a, post, amount));
    };
    const failing = thenFailing(load);
    for (const code of [failing, failing, load]) {
      await setting.send(caller, code);
      await setting.forget();
    }
    rig.expect('the lines after three runs of an import', await setting.totals(a), [3]);
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
};

/** A node of 0.8.0 makes a refunded transfer again. The drill leaves the journal as such a node would, before and after its withdrawal. */
const olderNode: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const rewritten of [1, 3]) {
    const { caller, a, b } = await setting.next(false);
    let isFrozen = true;
    const transfer = transferOf(
      rig,
      a,
      b,
      unless(() => isFrozen),
    );
    await setting.send(caller, transfer);
    await rig.sleep(MOMENT_MICROS);
    const seen = [];
    for (const [number, key] of (await rig.store.keys(repeatPrefixes.JOURNALS)).slice(1).entries()) {
      const stored = (await rig.store.get(key)) ?? new Uint8Array();
      const fields = { target: 'string', operation: 'string', mayHaveEffect: 'boolean' };
      const { target, operation, mayHaveEffect, undone } = decodeRecord<JournalEntry>(stored, 'an entry', fields);
      seen.push([mayHaveEffect, undone ?? 0]);
      if (number < rewritten) await rig.store.set(key, encodeRecord({ target, operation, mayHaveEffect, undone }));
    }
    rig.expect('the effects and ids that 0.8.0 reads', seen.flat(), [false, 1, false, 0, false, 1]);
    isFrozen = false;
    rig.expect('the next run, and the balances', [await setting.send(caller, transfer), await setting.totals(a, b)], [null, [-30, 30]]);
  }
};

export const COMPENSATION_STEPS: Readonly<Record<string, Step>> = {
  refunded: refunded(false),
  'refunded, strict': refunded(true),
  'half refunded': halfRefunded,
  imported,
  'older node': olderNode,
};
