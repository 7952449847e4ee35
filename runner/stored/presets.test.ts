import { expect, test } from 'vitest';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { SECOND } from '../../src/core/time.js';
import { simulate } from '../../src/sim/simulate.js';
import { checkCase } from '../cases/case-check.js';
import { find } from '../cases/catalogue.js';
import { draw } from '../cases/draw.js';
import { upgradedCaseFile } from './case.js';
import { upgradedBatch } from './storm.js';

const { faults, scenarios } = catalogue;
const slots = (client: number, ...operations: readonly object[]) =>
  operations.map((fields, nth) => ({ op: `c${client}-${nth}`, client, atMicros: nth * SECOND, deadlineMicros: 10 * SECOND, ...fields }));
const crashes = (...moments: readonly string[]) =>
  slots(1, ...moments.map((moment) => ({ kind: 'crash', moment, endMicros: 40 * SECOND })));
const loss = { kind: 'loss', dying: ['n3', 'n1'], returning: ['n3'], downMicros: 5 * SECOND, dieAtAdmission: false };
const admission = { ...loss, atMicros: 22 * SECOND, dying: ['n2'], returning: ['n2'], downMicros: 6 * SECOND, dieAtAdmission: true };
const notes = slots(1, { kind: 'write', book: 'notebook:b4', reads: 1 }, { kind: 'read', book: 'notebook:b1' });

/** Workloads of 0.11.0, each with what its operator does. */
const STORED = [
  [
    'aimed-crashes',
    { nodes: 3, clients: 1, ledgers: ['l1', 'l2'], operations: crashes('membership', 'move', 'stop-in-step', 'key', 'sandbox') },
    [
      /sweep/,
      /^stops n1, n2, n3, /,
      /^kills .* migrate\.move/,
      /^stops .* peer\.call/,
      /^kills .* request\.answer/,
      /^kills .* request\.answer/,
    ],
  ],
  [
    'generated-operators',
    { nodes: 3, clients: 2, operations: [...slots(1, loss, admission), ...slots(2, { kind: 'hang-up', atMicros: 9, afterMicros: 1 })] },
    [/^kills n3, n1$/, /^closes a client/, /^kills n2, .* return/],
  ],
  [
    'replaced-nodes',
    { nodes: 2, clients: 3, operations: slots(3, { kind: 'replace', how: 'lost' }, { kind: 'replace', how: 'rolling' }) },
    [/^replaces n1, n2 with n3, n4$/, /^replaces n3, n4 with n5, n6$/],
  ],
  [
    'lost-minority',
    {
      nodes: 5,
      clients: 3,
      hasMembers: false,
      operations: [...notes, ...slots(3, { kind: 'lose', node: 'n2' }, { kind: 'lose', node: 'n4' })],
    },
    [/^loses n2,/, /^loses n4,/],
  ],
] as const;

const drawn = (id: string) => draw(1, find('scenario', scenarios, id), { faults, profile: 'none' });

test.each(STORED)('a case of %s has the acts of its former operator', { tags: 'slow' }, async (id, workload, acts) => {
  const today = drawn(id);
  const stored = { ...today, workload, knobs: { ...today.knobs, mailbox: 2 } };
  const file = upgradedCaseFile({ origin: { version: '0.11.0' }, case: stored });
  const words: string[] = [];
  const listeners = [({ body }) => void (body.type === 'trouble.begin' && words.push(body.words))];
  const { run } = await simulate(file.case, { scenario: checkCase(file.case, catalogue), faults, listeners });
  expect(run.verdict).toBe('pass');
  expect(words).toEqual(acts.map((act) => expect.stringMatching(act)));
  expect(upgradedCaseFile(file)).toEqual(file);
  expect(upgradedBatch({ results: [{ case: stored }] }, true).results[0].case).toEqual(file.case);
});

test.each(STORED)("a case of today's %s, and a user's case with that id, stay as they are", (id, workload) => {
  for (const file of [{ case: drawn(id) }, { module: './a.sim.js', case: { ...drawn(id), workload } }])
    expect(upgradedCaseFile(file)).toEqual(file);
});
