/** What has changed in Kelpie's own scenarios and invariants. A user's project may have the same ids for other things, so it gets none of this. */
import { type Fields, fieldsOf } from './fields.js';

/** Invariants of 0.1.0 to 0.9.0, each with the one that finds its defects today. */
const INVARIANTS: ReadonlyMap<unknown, string> = new Map([
  ['calls-are-answered', 'shutdown-answers-calls'],
  ['calls-end-in-time', 'memory-returns'],
  ['claims-know-their-past', 'steps-are-prompt'],
  ['claims-share-transactions', 'as-good-as-before'],
  ['every-call-answered', 'memory-returns'],
  ['failover-waits-cheaply', 'assertions-hold'],
  ['lease-margins-are-kept', 'assertions-hold'],
  ['no-lost-wake-up', 'work-succeeds'],
  ['placement-agrees-with-activation', 'single-activation'],
  ['reads-see-one-version', 'snapshot-reads'],
  ['renewals-are-on-time', 'assertions-hold'],
  ['sandboxes-are-not-shared', 'requests-follow-the-model'],
]);

export const upgradedInvariant = (id: unknown): unknown => INVARIANTS.get(id) ?? id;

export const upgradedInvariants = (ids: unknown): unknown => (Array.isArray(ids) ? [...new Set(ids.map(upgradedInvariant))] : ids);

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

function callOf({ op, client, atMicros, deadlineMicros }: Fields, id: unknown, steps: readonly Fields[]): Fields {
  return { op, client, atMicros, deadlineMicros, kind: 'call', actor: `bare:${String(id)}`, operation: 'run', steps, argument: null };
}

/** The numbers are sizes in bytes, and null deletes a key. */
function writesOf({ op, clears, values, state }: Fields): readonly Fields[] {
  if (state === 'unchanged') return [];
  if (state === 'deleted') return [{ do: 'kv.clear' }, { do: 'state.delete' }];
  return [
    ...(clears === true ? [{ do: 'kv.clear' }] : []),
    { do: 'state.assign', field: 'note', value: { $long: state, of: op } },
    ...Object.entries(fieldsOf(values)).map(([key, bytes]) =>
      bytes === null ? { do: 'kv.delete', key } : { do: 'kv.set', key, value: { $long: bytes, of: op } },
    ),
  ];
}

function callOfChange(change: Fields): Fields {
  const { op, archive, resultBytes } = change;
  const steps = [
    { do: 'state.read' },
    { do: 'kv.range', begin: '', end: '~' },
    ...writesOf(change),
    { do: 'return', value: { $long: resultBytes, of: op } },
  ];
  return { ...callOf(change, archive, steps), requestId: op };
}

const LISTS: readonly Fields[] = [
  { do: 'kv.list', prefix: 'item/' },
  { do: 'kv.range', begin: 'item/', end: 'item0', limit: 3 },
  { do: 'kv.range', begin: 'item/', end: 'item0', limit: 3, reverse: true },
];

/** A `read` has only its shelf. */
function callOfShelf(operation: Fields): Fields {
  const { op, shelf, puts, takes, spoils } = operation;
  return callOf(operation, shelf, [
    ...listOf(puts).map((item) => ({ do: 'kv.set', key: `item/${String(item)}`, value: op })),
    ...LISTS,
    ...listOf(takes).map((item) => ({ do: 'kv.delete', key: `item/${String(item)}` })),
    ...(listOf(takes).length > 0 ? LISTS : []),
    ...(spoils === true ? [{ do: 'throw', what: 'invalid-argument' }] : []),
  ]);
}

/** Up to 0.4.0, two scenarios had actors of their own. Generated actors do the same. By scenario and kind. */
const CALLS: ReadonlyMap<string, (operation: Fields) => Fields> = new Map([
  ['large-state change', callOfChange],
  ['phantom-list read', callOfShelf],
  ['phantom-list rearrange', callOfShelf],
]);

export const upgradedOperation = (scenario: unknown, operation: Fields): Fields =>
  CALLS.get(`${String(scenario)} ${String(operation['kind'])}`)?.(operation) ?? operation;
