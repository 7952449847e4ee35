/** Who chooses `strictCalls`: the node, the type of an actor, or nobody. */
import { SECOND } from '../../../src/core/time.js';
import { requestId } from '../../../src/kelpie/values/ids.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { add, cell, type Code, RUN } from '../rig/cells.js';
import type { Step } from '../rig/drill.js';
import { MOMENT_MICROS, type NodePlan } from '../rig/rig.js';
import { CALLER, MISMATCH, Setting, thenFailing } from './setting.js';

const optingOut: NodePlan['actors'] = (cells) => cells.map((type) => ({ ...type, strictCalls: false }));

/** How a repeat with another argument ends, and how often the node warns. */
const PLANS: readonly (readonly [NodePlan, Json, number])[] = [
  [{}, 1, 1],
  [{ strictCalls: true }, MISMATCH, 0],
  [{ strictCalls: false }, 1, 0],
  [{ strictCalls: true, actors: optingOut }, 1, 0],
  [{ actors: optingOut }, 1, 0],
];

const chosen: Step = async (rig) => {
  for (const [nth, [plan, ...expected]] of PLANS.entries()) {
    const node = `n${nth + 1}`;
    await rig.start([node], plan);
    const adding =
      (amount: number): Code =>
      (ctx) =>
        rig.codes.call(ctx, cell(`counter${nth}`), add, amount);
    const send = (code: Code): Promise<Json> => rig.attempt(node, cell(`caller${nth}`), code, { requestId: 'r' });
    await send(thenFailing(adding(1)));
    const outcome = await send(adding(2));
    const warnings = rig.events('call.unchecked').filter((event) => event.node === node);
    rig.expect(`a repeat with another argument on ${node}, and its warnings`, [outcome, warnings.length], expected);
  }
};

/** Like a withdrawal that empties an account: a second run would change nothing, and give another result. */
const addOnce: Code = (ctx, place) => (Number(ctx.state) === 0 ? add(ctx, place) : 'declined');

/** The first copy of a request does not know of its repetitions, which have overtaken it. */
const overtaken: Step = async (rig) => {
  const setting = await new Setting(rig).start();
  for (const end of ['success', 'failure', 'lost response'] as const) {
    const { caller, a, b } = await setting.next(true);
    const send = (code: Code, mayRepeat: boolean): Promise<Json> =>
      rig.on(CALLER, async ({ clock }) => {
        const call = { actor: caller, request: requestId(caller.id), operation: RUN, payload: rig.codes.payload(code), mayRepeat };
        const route = { chain: [], hops: 0, place: false, deadlineMicros: clock.monotonicMicros() + 5 * SECOND };
        const answer = await rig.access(CALLER).dispatcher.dispatch({ ...call, ...route });
        return answer.ok ? answer.result : `unknown ${answer.error.code}`;
      });
    const repetition: Code = (ctx) => ctx.call(a, RUN, rig.codes.payload(addOnce, 5), { timeoutMicros: 2 * MOMENT_MICROS });
    if (end === 'lost response') rig.wires.dropOnce(({ kind }) => kind === 'reply');
    await send(end === 'failure' ? thenFailing(repetition) : repetition, true);
    await rig.sleep(MOMENT_MICROS);
    if (end === 'lost response') {
      rig.expect(
        'a late first copy with the same call, and its effects',
        [await send(repetition, false), await setting.totals(a)],
        [5, [5]],
      );
      continue;
    }
    const outcome = await send((ctx, place) => rig.codes.call(ctx, b, add, add(ctx, place) as Json).catch(() => 'caught'), false);
    const seen = [outcome, await setting.totals(caller, a, b)];
    rig.expect('a late first copy with another call, and the totals', seen, [end === 'failure' ? MISMATCH : 5, [0, 5, 0]]);
  }
};

/** The node gets the setting between two runs, together with code that calls another operation. The first run has stored no digest. */
const switchedOn: Step = async (rig) => {
  await rig.start([CALLER]);
  const send = (code: Code): Promise<Json> => rig.attempt(CALLER, cell('caller'), code, { requestId: 'r' });
  const calling =
    (operation: string): Code =>
    (ctx) =>
      ctx.call(cell('a'), operation, rig.codes.payload(add));
  await send(thenFailing(calling(RUN)));
  await rig.sleep(MOMENT_MICROS);
  await rig.host(CALLER).stop();
  await rig.start([CALLER], { strictCalls: true });
  rig.expect('another operation, and the same one', [await send(calling('other')), await send(calling(RUN))], [MISMATCH, 1]);
  const ids = rig.events('call.start').map(({ body }) => body.request.split('/').at(-1) ?? null);
  rig.expect('the ends of the ids of its calls, as earlier releases give them', ids, ['0', '0']);
};

export const CHOICE_STEPS: Readonly<Record<string, Step>> = { chosen, overtaken, 'switched on': switchedOn };
