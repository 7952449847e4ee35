/** Runs that react to a failed call with another. Their repeats must neither make nor lose money. */
import { repeatPrefixes } from '../../../src/kelpie/storage/keys.js';
import { encodeRecord } from '../../../src/kelpie/storage/sealed.js';
import type { ActorRef, RequestId } from '../../../src/kelpie/values/ids.js';
import { add, cell, type Code, read, RUN } from '../rig/cells.js';
import { breaking, LOSES_LEASES, type Step } from '../rig/drill.js';
import { MOMENT_MICROS, settled } from '../rig/rig.js';
import { CALLEE, CALLER, decodeEntry, REJECTED, rejection, Setting, thenFailing, transferOf, unless } from './setting.js';
import { decodeHeader } from '../../../src/kelpie/repeats/stored-journal.js';
import { OUTCOME_KEPT_MICROS } from '../../../src/kelpie/settings/limits.js';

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
        await rig.codes.call(ctx, b, read);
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

/** A change between the failure and the refund does not hide the refund. A repeat that goes on from the refunded withdrawal in any other way fails too. */
const reportedRefund: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(false);
  const other = cell('other');
  let isFrozen = true;
  const deposit = rig.codes.payload(
    unless(() => isFrozen),
    30,
  );
  const transfer =
    (payer: ActorRef, payees: readonly ActorRef[], operation = RUN): Code =>
    async (ctx) => {
      await rig.codes.call(ctx, payer, add, -30);
      for (const payee of payees) if ((await settled(() => ctx.call(payee, operation, deposit))) === 30) return;
      await rig.codes.call(ctx, cell('reports'), add);
      await rig.codes.call(ctx, payer, add, 30);
      throw rejection('refunded');
    };
  for (const code of [transfer(a, [b]), transfer(a, [b]), transfer(a, [b], 'other'), transfer(a, [other]), transfer(a, [b, other])]) {
    rig.expect('a run, and the balances', [await setting.send(caller, code), await setting.totals(a, b, other)], [REJECTED, [0, 0, 0]]);
    isFrozen = false;
    await setting.forget();
  }
  const payer = cell('payer');
  const seen = [await setting.send(caller, transfer(payer, [other])), await setting.totals(a, payer, other)];
  rig.expect('a run that does not rest on that withdrawal', seen, [null, [0, -30, 30]]);
};

/** The caller dies while its callee fails after calls of its own. That id is never revoked, and its failure is certain only if it is final. */
const nestedFailure: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const refunds of [false, true]) {
    const { caller, a, b } = await setting.next(true);
    const { caller: teller } = await setting.next(true);
    await rig.attempt(CALLEE, teller, read);
    const work = refunds
      ? transferOf(
          rig,
          a,
          b,
          unless(() => true),
        )
      : thenFailing((ctx) => rig.codes.call(ctx, a, add));
    let isAhead = true;
    const inner: Code = (ctx, place) => {
      if (isAhead) rig.platform.clock.after(0, () => setting.restart(CALLER));
      isAhead = false;
      return work(ctx, place);
    };
    const outcome = await rig.call(caller, (ctx) => settled(() => rig.codes.call(ctx, teller, inner)), { requestId: 'r' });
    const expected = refunds ? [REJECTED, [0]] : ['unknown invalid-argument', [1]];
    rig.expect('the failure that a repeat gets, and its effects', [outcome, await setting.totals(a)], expected);
  }
};

/** Its amounts have opposite signs, with a rejected one between them, but none undoes another. */
const imported: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const isStrict of [false, true]) {
    const { caller, a } = await setting.next(isStrict);
    const post: Code = (ctx, place) => unless(() => place.argument === null)(ctx, { ...place, argument: 1 });
    const load =
      (lines: number): Code =>
      async (ctx) => {
        for (const amount of [30, null, -30, 12].slice(0, lines)) await settled(() => rig.codes.call(ctx, a, post, amount));
      };
    for (const code of [thenFailing(load(3)), thenFailing(load(4)), load(4)]) {
      await setting.send(caller, code);
      await setting.forget();
    }
    rig.expect('the lines after three runs of an import', await setting.totals(a), [3]);
  }
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
};

/** A journal in which a refunded transfer was begun again, before and after its withdrawal: see `upgradedJournal`. */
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
    const [header = new Uint8Array(), ...entries] = await rig.store.keys(repeatPrefixes.JOURNALS);
    const expectKept = async (): Promise<void> => {
      const { keptMicros } = decodeHeader((await rig.store.get(header)) ?? header, 'the journal');
      rig.expect('whether the journal outlasts the results of its calls', keptMicros > OUTCOME_KEPT_MICROS, true);
    };
    await expectKept();
    const seen = [];
    for (const [number, key] of entries.entries()) {
      const { target, operation, mayHaveEffect, undone } = decodeEntry(await rig.store.get(key));
      seen.push([mayHaveEffect, undone ?? 0]);
      if (number < rewritten) await rig.store.set(key, encodeRecord({ target, operation, mayHaveEffect, undone }));
    }
    rig.expect('the stored effects and ids', seen.flat(), [false, 1, false, 0, false, 1]);
    isFrozen = false;
    await setting.send(caller, thenFailing(transfer));
    await rig.sleep(MOMENT_MICROS);
    await expectKept();
    rig.expect('the next run, and the balances', [await setting.send(caller, transfer), await setting.totals(a, b)], [null, [-30, 30]]);
  }
};

/** The caller dies while the deposit is rejected, and may lose its lease when it has revoked that call. A late copy of the call must then do nothing. */
const closedAccount: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  for (const losesActor of [false, true]) {
    const { caller, a, b } = await setting.next(true);
    let isClosed = true;
    let firstCopy: RequestId | undefined;
    const deposit: Code = async (ctx, place) => {
      if (firstCopy === undefined) {
        firstCopy = ctx.request ?? undefined;
        rig.platform.clock.after(0, () => setting.restart(CALLER));
        await place.clock.sleep(MOMENT_MICROS);
      }
      return unless(() => isClosed)(ctx, place);
    };
    rig.onEvent = (body) => {
      if (body.type !== 'commit.done' || body.actor !== b.key || !isClosed) return;
      isClosed = false;
      if (losesActor) rig.access(CALLER).dispatcher.leases.loseAll();
    };
    const transfer = transferOf(rig, a, b, deposit);
    const outcome = await rig.call(caller, transfer, { requestId: 'r' });
    await setting.send(caller, transfer);
    await rig.attempt(CALLEE, b, add, { requestId: String(firstCopy), argument: 30 });
    const seen = [outcome === null, await setting.totals(a, b)];
    rig.expect('whether a transfer succeeds, and the balances after a late deposit', seen, [losesActor, losesActor ? [-30, 30] : [0, 0]]);
  }
});

export const COMPENSATION_STEPS: Readonly<Record<string, Step>> = {
  refunded: refunded(false),
  'refunded, strict': refunded(true),
  'half refunded': halfRefunded,
  'reported refund': reportedRefund,
  'closed account': closedAccount,
  'nested failure': nestedFailure,
  imported,
  'older node': olderNode,
};
