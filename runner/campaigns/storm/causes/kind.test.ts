import { expect, test } from 'vitest';
import type { Run } from '../../../../src/core/run.js';
import { failsAlike, verdictOf } from '../../../runs/case-verdict.js';
import { messageOf, signatureOf } from '../../../runs/signature.js';
import { FORMER_SPELLING } from '../../../stored/accepted.js';
import { resultOf } from '../seed-result.js';
import { acceptingId } from './acceptance.js';
import { formKindOf, kindOfSignature } from './kind.js';

const OF_ANY_RUN = { faults: [], sometimes: {}, counts: {}, spec: {}, judgements: {} };
const hosts = ['east', 'west', 'a'];
const failing = (seen: string, invariant = 'check'): Run =>
  ({ verdict: 'violation', violations: [{ invariant, seen, nodes: ['test'] }], case: { workload: { hosts } } }) as unknown as Run;

test.each([
  ['a lacks 2, which was acknowledged', 'east lacks 12, 13 and 1 more, which were acknowledged'],
  ['west lacks 2, which was acknowledged', 'a lacks 3, which was acknowledged; then read at east: fetch failed'],
  ['west has [3,5], and east has {"key":["one"]}', 'east has null, and a has [{"other":"va...'],
  ['a has 3 in b, and the transfers allow only 4', 'east has nothing in c, and the transfers allow 1 to 9'],
  ['client-1: read = 2 is impossible after client-2: write 1', 'final-client: cas [1,2] is impossible at the beginning'],
  ['stale: 2 was acknowledged, and a later read lacks it', 'stale: 3 was read, and a later read lacks it; and 4 more'],
  ['missing keys: count, note/1; unexpected keys: none', 'missing keys: owner'],
  ["1 entry of 'alice' is lost", "2 entries of 'bob' are lost"],
])('%s is the same kind as %s', (one, other) => {
  expect(formKindOf(failing(one))).toBe(formKindOf(failing(other)));
});

test.each([
  [failing('a lacks 2, which was acknowledged'), failing('a lacks 2, which was read before')],
  [failing('lost: 2 is gone'), failing('duplicated: 2 is gone')],
  [failing('it does not hold', 'p50'), failing('it does not hold', 'p99')],
  [failing('wrong; the total', 'assert'), failing('wrong; the owner', 'assert')],
  [failing("no properties (reading 'id')", 'assert'), failing("no properties (reading 'name')", 'assert')],
])('another check or form is another kind, %#', (one, other) => {
  expect(formKindOf(one)).not.toBe(formKindOf(other));
});

test('a reworded violation keeps its kind and its signature, and shows its new words', () => {
  const former = failing('it finds 0');
  const reworded = {
    ...former,
    violations: former.violations.map((one) => ({ ...one, seen: 'n1 lost it', seenInIds: one.seen, expected: 'no loss' })),
  };
  expect(formKindOf(failing('n1 lost it'))).not.toBe(formKindOf(former));
  expect([formKindOf(reworded), signatureOf(reworded)]).toEqual([formKindOf(former), signatureOf(former)]);
  expect(messageOf(reworded)).toBe('check: n1 lost it; expected: no loss');
});

const stored = (seen: string, fields: object) => {
  const { violations, ...run } = failing(seen);
  const empty = { scenario: 'own', faults: [], sometimes: {}, spec: {}, judgements: {}, case: { workload: { hosts, operations: [] } } };
  return resultOf({ ...run, ...empty, violations: [{ ...violations[0], ...fields }] } as never, 0);
};

test.each([{ finding: 'lost' }, { spec: 'Log!Durability' }])(
  'with %j, the id comes from fields, and that of its message accepts too',
  (fields) => {
    const failure = stored('it finds 0', fields);
    expect(stored('n1 lost it', fields).kind).toBe(failure.kind);
    const released = `own/${formKindOf(failing('it finds 0'))}@kill`;
    const acceptance = { reasons: new Map([[released, 'known']]), fileOf: () => 'own.accepted.json' };
    expect(acceptingId(failure, ['kill'], acceptance)).toBe(released);
    expect(acceptingId(stored('it has too many', fields), ['kill'], acceptance)).toBeUndefined();
  },
);

test("another finding, or another message of a user's own invariant, is another kind", () => {
  expect(stored('wrong', { finding: 'lost' }).kind).not.toBe(stored('wrong', { finding: 'duplicated' }).kind);
  expect(stored('it is lost', {}).kind).not.toBe(stored('it is late', {}).kind);
});

test('a check that is stated for each host is one kind, also in a stored signature', () => {
  const run = failing('it did not happen', 'east has every member');
  expect(formKindOf(run)).toMatch(/^has-every-member-/);
  expect(formKindOf(failing('it did not happen', 'west has every member'))).toBe(formKindOf(run));
  expect(formKindOf(failing('it did not happen', 'east has a leader'))).not.toBe(formKindOf(run));
  expect(kindOfSignature(signatureOf(run), 'east has every member', hosts)).toBe(formKindOf(run));
});

test('the title of a group has what was expected, unless the check states just that', () => {
  const titleOf = (expected: string): string =>
    messageOf({
      verdict: 'violation',
      violations: [{ invariant: 'model', statement: 'it fits', expected, seen: 'it has 4' }],
    } as unknown as Run);
  expect(titleOf('the response has 3 at count')).toBe('model: it has 4; expected: the response has 3 at count');
  expect(titleOf('it fits')).toBe('model: it has 4');
});

test('a stored signature gives the same kind, whose name stays as users have accepted it', () => {
  const run = failing('east lacks 2, 3, which were acknowledged', 'every node has every element that was acknowledged or read');
  expect(formKindOf(run)).toBe('every-node-has-every-element-825be3c4');
  expect(kindOfSignature(signatureOf(run), run.violations[0]?.invariant ?? '', hosts)).toBe(formKindOf(run));
});

test.each([
  ['खो गया: पैसा', 'खो गया: सूची'],
  ['丢失: 钱', '丢失: 单'],
  ['订单3丢失', '订单3重复'],
  ['หาย: ที่', 'หาย: ดี'],
])('%s and %s are two kinds, which shared their former id', (one, other) => {
  const [first, second] = [one, other].map((seen) => resultOf({ ...failing(seen), ...OF_ANY_RUN }, 0));
  expect(first.kind).not.toBe(second.kind);
  expect(first.wordedKind).toBe(formKindOf(failing(other), FORMER_SPELLING));
});

test('the names of clients divide no kind, and what 0.11.0 has stored for each still fits it', () => {
  const place = { id: '80b24b70', wording: 'sold to' };
  const runOf = (name, otherHosts) => {
    const run = failing(`sold to ${name}`, 'assert');
    return { ...run, ...OF_ANY_RUN, violations: [{ ...run.violations[0], place }], otherHosts };
  };
  const [ann, ben] = ['ann', 'ben'].map((name) => runOf(name, ['ann', 'ben']));
  expect(resultOf(ann, 0)).toMatchObject({ kind: resultOf(ben, 0).kind, narrowerKind: resultOf(runOf('ann'), 0).kind });
  expect([ann, ben].map((run) => failsAlike(verdictOf(runOf('ann')), verdictOf(run)))).toEqual([true, false]);
});

test('a number does not divide the kinds of a script without spaces', () => {
  expect(formKindOf(failing('订单3丢失'))).toBe(formKindOf(failing('订单47丢失')));
});

test.each([
  [{ reason: 'test crashed', assertion: { summary: 'Expected values to be equal:', details: ['', '2 !== 1'] } }, 'equal: 2 !== 1'],
  [{ violations: [{ invariant: 'assert', seen: '\ncharged twice' }] }, 'assert: charged twice'],
])('a title says what went wrong, %#', (failure, title) => {
  expect(messageOf({ verdict: 'crash', violations: [], ...failure })).toContain(title);
});
