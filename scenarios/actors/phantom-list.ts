/**
 * Generated actors that list keys while they change them, so that Kelpie must merge buffered and stored keys. Some invocations fail at the end
 * and must leave all lists unchanged.
 */
import type { Program } from '../../invariants/programs/program.js';
import type { Operation } from '../../src/core/run.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { KelpieParts } from '../../src/kelpie/parts.js';
import { commitGoals, seen } from '../shared/builders/coverage-goals.js';
import { only } from '../shared/programs/generate.js';
import type { CallOperation } from '../shared/programs/operations.js';
import { programScenario } from '../shared/programs/program-scenario.js';
import type { BaseOperation } from '../shared/workloads/draw-operations.js';

/** In cases of 0.4.0 and earlier. A `read` has only its shelf. */
type ShelfOperation = BaseOperation & {
  readonly shelf: string;
  readonly puts?: string[];
  readonly takes?: string[];
  readonly spoils?: boolean;
};

const LISTS: Program = [
  { do: 'kv.list', prefix: 'item/' },
  { do: 'kv.range', begin: 'item/', end: 'item0', limit: 3 },
  { do: 'kv.range', begin: 'item/', end: 'item0', limit: 3, reverse: true },
];

function convert(operation: Operation): CallOperation {
  const { op, client, atMicros, deadlineMicros, shelf, puts = [], takes = [], spoils } = operation as ShelfOperation;
  const steps: Program = [
    ...puts.map((item) => ({ do: 'kv.set', key: `item/${item}`, value: op }) as const),
    ...LISTS,
    ...takes.map((item) => ({ do: 'kv.delete', key: `item/${item}` }) as const),
    ...(takes.length > 0 ? LISTS : []),
    ...(spoils === true ? [{ do: 'throw', what: 'invalid-argument' } as const] : []),
  ];
  return { op, client, atMicros, deadlineMicros, kind: 'call', actor: `bare:${shelf}`, operation: 'run', steps, argument: null };
}

export const phantomList: Scenario<KelpieParts> = programScenario({
  id: 'phantom-list',
  summary: 'Keys are listed while the same invocation writes and deletes them',
  sometimes: {
    'list met a limit': seen('kv.list', ({ limited }) => limited),
    'list of nothing': seen('kv.list', ({ keys }) => keys.length === 0),
    'writes rolled back': commitGoals['writes rolled back'],
    'invocation tried again': commitGoals['invocation tried again'],
  },
  features: only('kv', 'lists', 'deletions', 'concurrency', 'throws', 'scribbles'),
  former: { kinds: ['read', 'rearrange'], convert },
});
