/** A migration starts the actor on the target before the source has stopped it and before the registry names the target. */
import type { Migrate } from '../../src/kelpie/migration/migration-parts.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import type { ClaimActors } from '../../src/kelpie/ownership/claims.js';
import { leaseRecord, placementRecord } from '../../src/kelpie/storage/records.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';

const startEarly: Migrate = async (steps) => {
  const order = ['prepare', 'transfer', 'start', 'stop', 'move'] as const;
  for (const step of order) {
    try {
      await steps[step]();
    } catch (error) {
      if (step !== 'start') steps.abort(step, KelpieError.from(error));
      throw error;
    }
  }
  steps.redirect();
};

/** The target of a migration takes the actor even if the registry still names the source. */
const claimAgainstRegistry =
  (claim: ClaimActors): ClaimActors =>
  async (runtime, requests) => {
    const results = await claim(runtime, requests);
    return Promise.all(
      results.map(async (result, at) => {
        const request = requests[at];
        if (request?.startMicros === undefined || result instanceof KelpieError || result.kind !== 'existing') return result;
        const { startMicros, actor, keys } = request;
        const { value: lease } = await inTransaction(runtime, `hand-over of ${actor.key}`, async (transaction) =>
          leaseRecord.decode(await transaction.get(keys.lease), actor.key),
        );
        const { node, incarnation, parts, config } = runtime;
        const token = (lease?.token ?? 0) + 1;
        const placement = placementRecord.encode({ node, life: incarnation, claim: request.claim, generation: token });
        const untilMicros = parts.leaseTerm.until(startMicros, config);
        return { kind: 'held', held: { actor, keys, claim: request.claim, token, placement, trials: 'none', untilMicros } };
      }),
    );
  };

export const activateBeforeMove = kelpieBug({
  id: 'activate-before-move',
  summary: 'A migration starts the actor on the target before the source has stopped it',
  spec: { module: 'KelpieMigration', config: 'ActivateBeforeMove' },
  violates: 'single-activation-during-migration',
  scenarios: ['migration'],
  parts: ({ claim }) => ({ migrate: startEarly, claim: claimAgainstRegistry(claim) }),
});
