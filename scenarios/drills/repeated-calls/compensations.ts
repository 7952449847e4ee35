/** Runs that react to a failed call with another. Their repeats must neither make nor lose money. */
import type { RequestId } from '../../../src/kelpie/values/ids.js';
import { add, type Code, read } from '../rig/cells.js';
import { breaking, LOSES_LEASES, type Step } from '../rig/drill.js';
import { MOMENT_MICROS, settled } from '../rig/rig.js';
import { CALLEE, CALLER, REJECTED, rejection, Setting, thenFailing, transferOf, unless } from './setting.js';

const refunded: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next();
  let isFrozen = true;
  const transfer = transferOf(
    rig,
    a,
    b,
    unless(() => isFrozen),
  );
  let isKilled = rig.random.chance(1, 2);
  const code: Code = async (ctx, place) => {
    await rig.codes.call(ctx, b, read);
    if (isKilled) return transfer(ctx, place);
    await settled(() => transfer(ctx, place));
    isKilled = true;
    isFrozen = false;
    rig.platform.clock.after(0, () => setting.restart(CALLER));
    return place.clock.sleep(MOMENT_MICROS);
  };
  for (let run = 1; run <= 3; run++) {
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

/** The caller dies while its callee fails after calls of its own. That id is never revoked, and its rejection is stored. */
const nestedFailure: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const refunds of [false, true]) {
    const { caller, a, b } = await setting.next();
    const { caller: teller } = await setting.next();
    await rig.attempt(CALLEE, teller, read);
    const work = refunds
      ? transferOf(
          rig,
          a,
          b,
          unless(() => true),
        )
      : thenFailing((ctx) => rig.codes.call(ctx, a, add), rejection);
    let isAhead = true;
    const inner: Code = (ctx, place) => {
      if (isAhead) rig.platform.clock.after(0, () => setting.restart(CALLER));
      isAhead = false;
      return work(ctx, place);
    };
    const outcome = await rig.call(caller, (ctx) => settled(() => rig.codes.call(ctx, teller, inner)), { requestId: 'r' });
    rig.expect('the failure that a repeat gets, and its effects', [outcome, await setting.totals(a)], [REJECTED, [refunds ? 0 : 1]]);
  }
};

/** Its amounts have opposite signs, with a rejected one between them, but none undoes another. */
const imported: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a } = await setting.next();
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
  rig.expect('the calls that are reported as different', setting.mismatches(0), []);
};

/** The caller dies while the deposit is rejected, and may lose its lease when it has revoked that call. A late copy of the call must then do nothing. */
const closedAccount: Step = breaking(LOSES_LEASES, async (rig) => {
  const setting = await new Setting(rig).start();
  for (const losesActor of [false, true]) {
    const { caller, a, b } = await setting.next();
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
    await rig.attempt(CALLER, caller, transfer, { requestId: 'r' });
    await rig.attempt(CALLEE, b, add, { requestId: String(firstCopy), argument: 30 });
    const seen = [outcome === null, await setting.totals(a, b)];
    rig.expect('whether a transfer succeeds, and the balances after a late deposit', seen, [losesActor, losesActor ? [-30, 30] : [0, 0]]);
  }
});

export const COMPENSATION_STEPS: Readonly<Record<string, Step>> = {
  refunded,
  'closed account': closedAccount,
  'nested failure': nestedFailure,
  imported,
};
