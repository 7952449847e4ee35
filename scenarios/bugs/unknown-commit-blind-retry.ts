/**
 * A commit without an answer is assumed to be lost, and the invocation runs again at once without checking whether the commit took effect.
 * A change may be applied twice.
 */
import type { OutcomeLog, ResolveCommit } from '../../src/kelpie/storage/commit.js';
import type { RequestId } from '../../src/kelpie/values/ids.js';
import type { Runtime } from '../../src/kelpie/runtime.js';
import { kelpieBug } from './bug.js';

/** For each node, the requests that it has repeated. */
const retried = new WeakMap<Runtime, Set<RequestId>>();

const assumeLost: ResolveCommit = async (runtime, { request }) => {
  const requests = retried.get(runtime) ?? new Set();
  retried.set(runtime, requests);
  if (request !== null) requests.add(request);
  return 'lost';
};

const withoutSecondLookup = (log: OutcomeLog): OutcomeLog => ({
  ...log,
  find: async (runtime, transaction, held, head, request, ...others) =>
    retried.get(runtime)?.has(request) === true ? undefined : log.find(runtime, transaction, held, head, request, ...others),
});

export const unknownCommitBlindRetry = kelpieBug({
  id: 'unknown-commit-blind-retry',
  summary: 'A commit with an unknown result is repeated without checking whether it took effect',
  spec: { module: 'KelpieFDBTransaction', config: 'BlindRetry' },
  violates: 'serializable-isolation',
  scenarios: ['kv-state-atomicity', 'actor-lifecycle', 'failing-commits'],
  parts: ({ outcomes }) => ({ resolve: assumeLost, outcomes: withoutSecondLookup(outcomes) }),
});
