/** Up to 0.11.0, four of Kelpie's scenarios had operators of their own. Their operations become those of the presets of `composed`. */
import { SECOND } from '../../src/core/time.js';
import { type Fields, fieldsOf, ofObject, upgrading } from './fields.js';

const OPERATOR = 3;
const CALM_MICROS = 20 * SECOND;
/** A preset may take this much longer to converge, in each of its three phases. */
const MORE_MICROS = 3 * 780 * SECOND;

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const placeOf = (node: unknown): number => Number(String(node).slice(1)) - 1;

const AUDIT = { kind: 'audit', ledger: 'l1' };
const MOVES = ['n1', 'n2'].map((to) => ({ kind: 'migrate', ledger: 'l1', to }));
const MESSAGE = { kind: 'agent', action: 'message', agent: 'g1', text: 'use count {"name":"c"}' };
const UPDATE = { kind: 'update', request: { action: 'update', target: 'kept', key: 'repeated', profile: 'sandboxed' }, waits: false };
const TIMES = { afterMicros: SECOND, everyMicros: SECOND, times: 2 };

const strike = (aim: string, how: string, downSeconds: number): Fields => ({
  kind: 'aimed strikes',
  aim,
  how,
  downMicros: downSeconds * SECOND,
  watchMicros: 3 * SECOND,
});

/** By the moment of a `crash`: its act, and the work that leads there. */
const CRASHES: ReadonlyMap<unknown, readonly Fields[]> = new Map([
  ['membership', [{ kind: 'interrupted changes', place: 0, count: 3, how: 'stop', downMicros: 0, laterMicros: 0 }]],
  ['move', [strike('move', 'crash', 1), AUDIT, ...MOVES]],
  ['step', [strike('step', 'crash', 14), MESSAGE]],
  ['stop-in-step', [strike('step', 'stop', 1), MESSAGE]],
  ['key', [strike('key', 'crash', 1), UPDATE, UPDATE]],
  [
    'reminder',
    [strike('reminder', 'crash', 1), { kind: 'alarm', action: 'set', alarm: 'a1', name: 'r1', ...TIMES, failures: 0, spoils: false }],
  ],
  ['sandbox', [strike('sandbox', 'crash', 10), { kind: 'append', box: 's1', wasm: false }]],
]);

/** Each crash has waited for the one before it. */
function ofCrashes(crashes: readonly Fields[]): readonly Fields[] {
  let freeMicros = 0;
  const steps = crashes.flatMap((crash) => {
    const { op, moment, deadlineMicros } = crash;
    const own = CRASHES.get(moment);
    if (own === undefined) return [crash];
    const atMicros = Math.max(freeMicros, Number(crash['atMicros']));
    freeMicros = atMicros + (moment === 'membership' ? 4 * SECOND : Number(own[0]?.['downMicros'])) + 2 * SECOND;
    return own.map((step, nth) => ({ ...step, op: `${String(op)}-${nth}`, client: OPERATOR, atMicros, deadlineMicros }));
  });
  return [{ kind: 'late sweeps', op: 'sweeps', client: OPERATOR, atMicros: 0, lastsMicros: 40 * SECOND }, ...steps];
}

function ofLoss({ dying, returning, downMicros, dieAtAdmission }: Fields): Fields {
  const nodes = listOf(dying);
  const act = { place: placeOf(nodes[0]), count: nodes.length, downMicros, laterMicros: CALM_MICROS - Number(downMicros) };
  if (dieAtAdmission === true) return { ...act, kind: 'interrupted changes', how: 'crash' };
  return { ...act, kind: 'outages', early: listOf(returning).length };
}

/** @param before the operations that precede it. */
function ofNotebooks(operation: Fields, before: readonly Fields[]): Fields {
  const { op, kind, atMicros, book, node } = operation;
  const slot = { op, client: OPERATOR, atMicros };
  switch (kind) {
    case 'write':
    case 'read':
      return { ...operation, kind: 'note', what: kind, book: book === 'notebook:b4' ? 'diary:d1' : book };
    case 'loss':
      return { ...slot, ...ofLoss(operation) };
    case 'hang-up':
      return { ...slot, kind: 'closed clients', afterMicros: operation['afterMicros'] };
    case 'replace':
      return { ...slot, kind: 'replacements', place: 'all', how: operation['how'] === 'lost' ? 'crash' : 'stop', overlapMicros: 0 };
    case 'lose': {
      // A place counts only the nodes that are left.
      const gone = before.filter((other) => other['kind'] === 'lose' && placeOf(other['node']) < placeOf(node));
      return { ...slot, kind: 'lost nodes', place: placeOf(node) - gone.length };
    }
    default:
      return operation;
  }
}

/** The setup wrote it. Without any operation of notebooks, a preset would read nothing back. */
const FIRST_NOTE = {
  kind: 'note',
  what: 'write',
  op: 'first',
  client: 1,
  atMicros: 0,
  deadlineMicros: 10 * SECOND,
  book: 'notebook:b1',
  reads: 0,
};

const withNotebooks = (operations: readonly Fields[]): readonly Fields[] => [
  FIRST_NOTE,
  ...operations.map((operation, nth) => ofNotebooks(operation, operations.slice(0, nth))),
];

const OPERATIONS: ReadonlyMap<unknown, (operations: readonly Fields[]) => readonly Fields[]> = new Map([
  ['aimed-crashes', ofCrashes],
  ['generated-operators', withNotebooks],
  ['replaced-nodes', withNotebooks],
  ['lost-minority', withNotebooks],
]);

const atLeast =
  (min: number) =>
  (value: unknown): unknown =>
    typeof value === 'number' ? Math.max(min, value) : value;

/** Leaves other cases as they are, including those of the presets, which name their troubles. */
export function asPreset(run: Fields): Fields {
  const upgrade = OPERATIONS.get(run['scenario']);
  const { nodes, operations, troubles, hasMembers } = fieldsOf(run['workload']);
  if (upgrade === undefined || troubles !== undefined || !Array.isArray(operations)) return run;
  const membership = run['scenario'] === 'replaced-nodes' ? 'first-seeds' : hasMembers === false ? 'none' : undefined;
  const inOrder = operations.map(fieldsOf).toSorted((a, b) => Number(a['atMicros']) - Number(b['atMicros']));
  return upgrading(run, {
    workload: () => ({
      nodes,
      clients: OPERATOR,
      isShipped: false,
      readsBeforeRestart: true,
      ...(membership !== undefined && { membership }),
      troubles: ['random faults'],
      operations: upgrade(inOrder),
    }),
    knobs: ofObject((knobs) => upgrading(knobs, { capacity: atLeast(500), pendingPerActor: atLeast(2), mailbox: atLeast(8) })),
    limits: ofObject((limits) =>
      upgrading(limits, { simMicros: (micros) => (typeof micros === 'number' ? micros + MORE_MICROS : micros) }),
    ),
  });
}
