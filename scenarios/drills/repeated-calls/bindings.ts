/** Which calls of a failed run bind the next one: those that may have left an effect, however the run has heard of it. */
import { SECOND } from '../../../src/core/time.js';
import { requestId } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { repeatPrefixes } from '../../../src/kelpie/storage/keys.js';
import { add, type Code, read, RUN } from '../rig/cells.js';
import type { Step } from '../rig/drill.js';
import { MOMENT_MICROS, settled } from '../rig/rig.js';
import { CALLEE, CALLER, MISMATCH, REJECTED, rejection, Setting, storedEntries, thenDropping, thenFailing, unless } from './setting.js';

/** A rejection binds only if an actor further down has had an effect. */
const remains: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const hasEffect of [false, true]) {
    const { caller, a, b } = await setting.next();
    const { caller: middle } = await setting.next();
    const { caller: inner } = await setting.next();
    await rig.attempt(CALLEE, middle, read);
    const failing = hasEffect ? thenFailing((ctx) => rig.codes.call(ctx, a, add), rejection) : unless(() => true);
    const relayed = rig.codes.payload((ctx) => rig.codes.call(ctx, inner, failing));
    const seen: Json[] = [];
    await setting.send(
      caller,
      thenFailing(async (ctx) => seen.push(await settled(() => ctx.call(middle, RUN, relayed)))),
    );
    await setting.forget();
    seen.push(await setting.send(caller, (ctx) => rig.codes.call(ctx, b, add)));
    rig.expect('a rejection from two actors down, and another call in its place', seen, [REJECTED, hasEffect ? MISMATCH : 1]);
  }
};

/** An actor that only passes a write on has had an effect too. */
const relayedEffect: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a, b } = await setting.next();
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
  const { caller, a, b } = await setting.next();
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
};

/** Like a withdrawal that empties an account: a second run would change nothing, and give another result. */
const addOnce: Code = (ctx, place) => (Number(ctx.state) === 0 ? add(ctx, place) : 'declined');

/** The first copy of a request does not know of its repetitions, which have overtaken it. */
const overtaken: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const end of ['success', 'failure', 'lost response'] as const) {
    const { caller, a, b } = await setting.next();
    const send = (code: Code, mayRepeat: boolean): Promise<Json> =>
      rig.on(CALLER, async ({ clock }) => {
        const call = { actor: caller, request: requestId(caller.id), operation: RUN, payload: rig.codes.payload(code), mayRepeat };
        const route = { chain: [], hops: 0, place: false, deadlineMicros: clock.monotonicMicros() + 5 * SECOND };
        const answer = await rig.access(CALLER).dispatcher.dispatch({ ...call, ...route });
        return answer.ok ? answer.result : `unknown ${answer.error.code}`;
      });
    const repetition: Code = (ctx) => ctx.call(a, RUN, rig.codes.payload(addOnce, 5), { timeoutMicros: 2 * MOMENT_MICROS });
    if (end === 'lost response') rig.wires.dropOnce(({ kind }) => kind === 'reply');
    await send(end === 'failure' ? thenFailing(repetition, rejection) : repetition, true);
    await rig.sleep(MOMENT_MICROS);
    if (end === 'lost response') {
      rig.expect(
        'a late first copy with the same call, and its effects',
        [await send(repetition, false), await setting.totals(a)],
        ['unknown transaction-conflict', [5]],
      );
      continue;
    }
    const outcome = await send((ctx, place) => rig.codes.call(ctx, b, add, add(ctx, place) as Json).catch(() => 'caught'), false);
    const seen = [outcome, await setting.totals(caller, a, b)];
    rig.expect('a late first copy with another call, and the totals', seen, ['unknown transaction-conflict', [0, 5, 0]]);
  }
};

/** Stored journals have this digest for the call of `storedDigest`. */
const DIGEST_OF_RELEASE = 'eb91e67b';

const storedDigest: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  const { caller, a } = await setting.next();
  await setting.send(
    caller,
    thenFailing((ctx) => ctx.call(a, RUN, [0, null])),
  );
  const [{ digest = '' } = {}] = await storedEntries(rig, repeatPrefixes.JOURNALS);
  rig.expect('the stored digest of a call, before the name of its execution', digest.replace(/\.\d{9}$/, ''), DIGEST_OF_RELEASE);
};

export const BINDING_STEPS: Readonly<Record<string, Step>> = {
  remains: thenDropping(remains),
  overtaken,
  'relayed effect': thenDropping(relayedEffect),
  'repeated result': thenDropping(repeatedResult),
  'stored digest': thenDropping(storedDigest),
};
