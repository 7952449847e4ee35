/** The actor that probes call, and the calls of a round. */
import type { Tally } from '../../../src/checkers/fitness/probe.js';
import type { Clock, Micros, NodeId } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { Actor, ActorType } from '../../../src/kelpie/actor/actor.js';
import type { CallResult, ClientCallOptions } from '../../../src/kelpie/calls/client.js';
import { actorRef } from '../../../src/kelpie/values/ids.js';
import type { ClientContext } from '../builders/kelpie-system.js';

export const METER = 'meter';

/** `add` first works for as many microseconds as its argument says. A meter stays active, so that every fault of its node hits it. */
export const meterType = (clock: Clock): ActorType => ({
  namespace: METER,
  idleMicros: 300 * SECOND,
  create: (): Actor<{ count: number }> => ({
    initialState: () => ({ count: 0 }),
    async invoke(ctx, operation, micros) {
      if (operation === 'get') return ctx.state.count;
      if (micros !== 0) await clock.sleep(Number(micros));
      return ++ctx.state.count;
    },
  }),
});

export interface MeterCall extends ClientCallOptions {
  readonly id: string;
  readonly node: NodeId;
  readonly operation: 'get' | 'add';
  readonly workMicros?: Micros;
}

export function callMeter(context: ClientContext, tally: Tally, call: MeterCall): Promise<CallResult> {
  const { id, node, operation, workMicros = 0, ...options } = call;
  const invoke = (): Promise<CallResult> => context.client.invoke(actorRef(METER, id), operation, workMicros, options);
  return tally.count(
    () => context.through(node, invoke),
    ({ kind }) => kind === 'ok',
  );
}
