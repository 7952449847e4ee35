/** Wraps steps of the runtime, so that invariants see steps for which production has no event. The steps behave as before. */
import type { Tracer } from '../../../src/core/ports.js';
import type { ProbeEvent } from '../../../src/kelpie/events/probe-events.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import { renewLeases, servesFor } from '../../../src/kelpie/ownership/lease-renewal.js';
import type { NodeHooks, Runtime } from '../../../src/kelpie/runtime.js';
import type { TermStamps } from '../../../src/kelpie/ownership/term-stamps.js';
import type { RenewalResult } from '../../../src/kelpie/ownership/held-claim.js';
import { claimActors } from '../../../src/kelpie/ownership/claims.js';
import { sweepEarlierIncarnations } from '../../../src/kelpie/ownership/earlier-incarnations.js';
import { placementStrategies } from '../../../src/kelpie/ownership/placement.js';

/** The same runtime, which also notes whether a term was stamped. */
function notingStamps(runtime: Runtime): { readonly runtime: Runtime; stamped: boolean } {
  const write: TermStamps['write'] = (...args) => {
    noted.stamped = true;
    runtime.termStamps.write(...args);
  };
  const noted = { runtime: Object.create(runtime, { termStamps: { value: { write } } }) as Runtime, stamped: false };
  return noted;
}

export const OWNERSHIP_PROBES: NodeHooks = {
  async claim(runtime, requests) {
    const noted = notingStamps(runtime);
    const results = await claimActors(noted.runtime, requests);
    for (const result of results) {
      if (result instanceof KelpieError || result.kind !== 'held') continue;
      const { actor, token, trials } = result.held;
      const leftMicros = servesFor(runtime, result.held);
      runtime.emitter.emit({ type: 'probe.claimed', actor: actor.key, token, trials, leftMicros, stamped: noted.stamped });
    }
    return results;
  },
  renew(runtime, claims) {
    const noted = notingStamps(runtime);
    for (const { actor, token } of claims) runtime.emitter.emit({ type: 'probe.renewing', actor: actor.key, token });
    const report = (results: readonly RenewalResult[]): void => {
      for (const [index, held] of claims.entries()) {
        const term = { actor: held.actor.key, token: held.token, leftMicros: servesFor(runtime, held), stamped: noted.stamped };
        runtime.emitter.emit({ type: 'probe.renewed', ...term, outcome: results.at(index)?.kind ?? 'failed' });
      }
    };
    const renewal = renewLeases(noted.runtime, claims);
    renewal.then(report, () => report([]));
    return renewal;
  },
  async sweep(runtime) {
    const nodeLife = runtime.incarnation;
    await sweepEarlierIncarnations(runtime);
    runtime.emitter.emit({ type: 'probe.swept', nodeLife });
  },
};

/** For every scenario, since it costs one event for each placement. */
export const probedPlacement =
  (tracer: Tracer): NonNullable<NodeHooks['place']> =>
  (strategy) =>
  (question) => {
    const chosen = placementStrategies[strategy](question);
    const candidates = question.candidates.map(({ node, count, capacity }) => ({ node, count, capacity }));
    const event = {
      type: 'probe.placed',
      actor: question.actor.key,
      strategy,
      candidates,
      chosen: chosen ?? null,
    } as const;
    tracer.emit(event satisfies ProbeEvent);
    return chosen;
  };
