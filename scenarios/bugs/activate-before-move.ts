/** A migration starts the actor on the target before the source has stopped it and before the registry names the target. */
import type { Migrate } from '../../src/kelpie/migration/migration-parts.js';
import { KelpieError } from '../../src/kelpie/values/errors.js';
import { readClaim } from '../../src/kelpie/ownership/claims.js';
import { placementRecord } from '../../src/kelpie/storage/records.js';
import { inTransaction } from '../../src/kelpie/storage/store.js';
import { kelpieBug } from './bug.js';
import { type ClaimActor, oneByOne, single } from './one-by-one.js';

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

/** The target of a migration claims the actor without checking the registry. */
const claimWithoutRegistry =
  (claim: ClaimActor): ClaimActor =>
  async (runtime, request) => {
    const { startMicros, actor, keys } = request;
    if (startMicros === undefined) return claim(runtime, request);
    const { value: step } = await inTransaction(runtime, `hand-over of ${actor.key}`, (transaction) =>
      readClaim(runtime, transaction, request),
    );
    if (step.decision !== 'existing') return claim(runtime, request);
    const { node, incarnation, parts, config } = runtime;
    const token = (step.lease?.token ?? 0) + 1;
    const placement = placementRecord.encode({ node, life: incarnation, claim: request.claim, generation: token });
    const untilMicros = parts.leaseTerm.until(startMicros, config);
    const held = { actor, keys, claim: request.claim, token, placement, trials: 'none' as const, untilMicros };
    return { kind: 'held', held };
  };

export const activateBeforeMove = kelpieBug({
  id: 'activate-before-move',
  summary: 'A migration starts the actor on the target before the source has stopped it',
  spec: { module: 'KelpieMigration', config: 'ActivateBeforeMove' },
  parts: ({ claim }) => ({ migrate: startEarly, claim: oneByOne(claimWithoutRegistry(single(claim))) }),
});
