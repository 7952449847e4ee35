/** Which calls of a failed run bind the next one: those that may have left an effect, however the run has heard of it. */
import { repeatPrefixes } from '../../../src/kelpie/storage/keys.js';
import { add, type Code, read, RUN } from '../rig/cells.js';
import type { Step } from '../rig/drill.js';
import { MOMENT_MICROS, settled } from '../rig/rig.js';
import { CALLEE, MISMATCH, REJECTED, Setting, storedEntries, thenFailing, unless } from './setting.js';

/** A rejection binds only if an actor further down has had an effect. A later attempt that reaches no actor does not change that. */
const remains: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const isStrict of [false, true]) {
    for (const hasEffect of [false, true]) {
      const { caller, a, b } = await setting.next(true);
      const { caller: middle } = await setting.next(isStrict);
      const { caller: inner } = await setting.next(isStrict);
      await rig.attempt(CALLEE, middle, read);
      const failing = hasEffect ? thenFailing((ctx) => rig.codes.call(ctx, a, add)) : unless(() => true);
      const relayed = rig.codes.payload((ctx) => rig.codes.call(ctx, inner, failing));
      const seen = [await setting.send(caller, (ctx) => ctx.call(middle, RUN, relayed))];
      await setting.forget();
      seen.push(await setting.send(caller, (ctx) => ctx.call(middle, RUN, relayed, { timeoutMicros: 1 })));
      await setting.forget();
      seen.push(await setting.send(caller, (ctx) => rig.codes.call(ctx, b, add)));
      rig.expect(
        'a rejection from two actors down, and another call in its place',
        [seen[0] ?? null, seen[2] ?? null],
        [REJECTED, hasEffect ? MISMATCH : 1],
      );
    }
  }
};

/** The called actor fails after its own call, and not in its code. Under a new id, it would make that call twice. */
const unsureCallee: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(true);
  let runs = 0;
  const inner: Code = (ctx) => rig.codes.call(ctx, a, add).then(() => (++runs < 3 ? BigInt(runs) : runs));
  const seen = [];
  for (let run = 1; run <= 3; run++) {
    seen.push(await setting.send(caller, (ctx) => rig.codes.call(ctx, b, inner)));
    await setting.forget();
  }
  rig.expect(
    'three runs, and their effects',
    [seen, await setting.totals(a)],
    [['unknown invalid-argument', 'unknown invalid-argument', 3], [1]],
  );
};

/** The repeat of a call that has had its effect is refused before it is sent. That proves nothing about the effect. */
const refusedRepeat: Step = async (rig) => {
  const setting = await new Setting(rig, { config: { callsInFlight: 1 } }).start();
  const { caller, a, b } = await setting.next(false);
  await setting.send(
    caller,
    thenFailing((ctx) => rig.codes.call(ctx, a, add).then(() => rig.codes.call(ctx, b, add))),
  );
  await setting.forget();
  const together: Code = (ctx) => Promise.all([a, b].map((actor) => settled(() => rig.codes.call(ctx, actor, add))));
  rig.expect('two calls at once, with room for one', await setting.send(caller, together), [1, 'unknown overloaded']);
};

/** An actor that only passes a write on has had an effect too. */
const relayedEffect: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(true);
  const first: Code = (ctx) => rig.codes.call(ctx, a, read);
  const relay: Code = (ctx) => rig.codes.call(ctx, a, add);
  await setting.send(
    caller,
    thenFailing(async (ctx, place) => [await first(ctx, place), await rig.codes.call(ctx, b, relay)]),
  );
  await setting.forget();
  rig.expect('a run that leaves out a relayed write', await setting.send(caller, first), MISMATCH);
};

/** The called actor answers a repetition from its stored result, and that is still an effect. */
const repeatedResult: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const isStrict of [false, true]) {
    const { caller, a, b } = await setting.next(isStrict);
    const sinceMicros = rig.now;
    const first: Code = (ctx) => rig.codes.call(ctx, a, add);
    const both: Code = async (ctx, place) => {
      await first(ctx, place);
      rig.wires.dropOnce(({ kind }) => kind === 'reply');
      await rig.codes.call(ctx, b, add);
    };
    await setting.send(caller, thenFailing(both));
    await setting.forget();
    await setting.send(caller, first);
    rig.expect('a run that leaves out a call whose first response was lost', setting.mismatches(sinceMicros), ['omitted']);
  }
};

/** The caller has its error before the journal is stored, and repeats the request at once. */
const slowJournal: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next(false);
  const first = thenFailing(async (ctx) => {
    await rig.codes.call(ctx, a, add);
    rig.store.onCommit = ({ send }) => rig.sleep(2 * MOMENT_MICROS).then(send);
  });
  await setting.send(caller, first);
  await rig.sleep(MOMENT_MICROS / 3);
  rig.store.onCommit = undefined;
  await setting.send(caller, (ctx) => rig.codes.call(ctx, b, add));
  rig.expect('the differences of a run that overtakes the journal', setting.mismatches(0), ['replaced']);
};

/** Stored journals have this digest for the call of `storedDigest`. */
const DIGEST_OF_RELEASE = 'eb91e67b';

const storedDigest: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a } = await setting.next(true);
  await setting.send(
    caller,
    thenFailing((ctx) => ctx.call(a, RUN, [0, null])),
  );
  const [{ digest = '' } = {}] = await storedEntries(rig, repeatPrefixes.JOURNALS);
  rig.expect('the stored digest of a call', digest, DIGEST_OF_RELEASE);
};

export const BINDING_STEPS: Readonly<Record<string, Step>> = {
  remains,
  'unsure callee': unsureCallee,
  'refused repeat': refusedRepeat,
  'relayed effect': relayedEffect,
  'repeated result': repeatedResult,
  'slow journal': slowJournal,
  'stored digest': storedDigest,
};
