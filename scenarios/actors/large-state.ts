/**
 * Generated actors whose states, values and results grow beyond a chunk and shrink again, are deleted, and are read by newer code. Requests are
 * repeated, so large results are read back. The audit at the end finds chunks that were left behind.
 */
import type { Program, Step } from '../../invariants/programs/program.js';
import type { Operation } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { STEADY_NETWORK } from '../shared/builders/busy-scenario.js';
import { seen } from '../shared/builders/coverage-goals.js';
import { only } from '../shared/programs/generate.js';
import type { CallOperation } from '../shared/programs/operations.js';
import { programScenario } from '../shared/programs/program-scenario.js';
import type { BaseOperation } from '../shared/workloads/draw-operations.js';

/** In cases of 0.4.0. The numbers are sizes in bytes, and null deletes a key. */
type Change = BaseOperation & {
  readonly archive: string;
  readonly clears: boolean;
  readonly values: Readonly<Record<string, number | null>>;
  readonly state: number | 'deleted' | 'unchanged';
  readonly resultBytes: number;
};

function writesOf({ op, clears, values, state }: Change): Program {
  if (state === 'unchanged') return [];
  if (state === 'deleted') return [{ do: 'kv.clear' }, { do: 'state.delete' }];
  return [
    ...(clears ? [{ do: 'kv.clear' } as const] : []),
    { do: 'state.assign', field: 'note', value: { $long: state, of: op } },
    ...Object.entries(values).map(
      ([key, bytes]): Step => (bytes === null ? { do: 'kv.delete', key } : { do: 'kv.set', key, value: { $long: bytes, of: op } }),
    ),
  ];
}

function convert(operation: Operation): CallOperation {
  const change = operation as Change;
  const { op, client, atMicros, deadlineMicros, archive, resultBytes } = change;
  const steps: Program = [
    { do: 'state.read' },
    { do: 'kv.range', begin: '', end: '~' },
    ...writesOf(change),
    { do: 'return', value: { $long: resultBytes, of: op } },
  ];
  return {
    op,
    client,
    atMicros,
    deadlineMicros,
    kind: 'call',
    actor: `bare:${archive}`,
    operation: 'run',
    steps,
    argument: null,
    requestId: op,
  };
}

export const largeState: Scenario<KelpieParts> = programScenario({
  id: 'large-state',
  summary: 'States, values and results outgrow a chunk and a batch of a range read, shrink again, and are read by newer code',
  sometimes: { 'result rejected for its size': seen('invoke.end', ({ outcome }) => outcome === 'too-large') },
  features: { ...only('state', 'kv', 'lists', 'deletions', 'large', 'reusedIds', 'deployments'), limits: 'in half of the seeds' },
  // With so many activations, round-robin placement shows whether nodes take turns.
  knobs: { placement: { min: 0, max: 3, normal: 3 } },
  network: STEADY_NETWORK,
  former: { kinds: ['change'], convert },
});
