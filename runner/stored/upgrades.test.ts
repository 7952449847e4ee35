/** The forms that no sample has, and what an upgrade must leave alone. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { idsOf } from '../../src/core/invariant.js';
import { draw } from '../cases/draw.js';
import { mayNameFinding, mayNameGroup } from './accepted.js';
import { upgradedCaseFile } from './case.js';
import { upgradedInvariant } from './kelpie.js';
import { upgradedShard } from './shard.js';
import { upgradedBatch, upgradedHeader, upgradedReport } from './storm.js';
import { upgradedEvent } from './trace.js';

const expected = { verdict: 'violation', invariant: 'no-lost-wake-up', identity: '0a1b2c3d', signature: 'x', traceHash: 'f'.repeat(16) };
const fileOf = (version, run = {}, more = {}) => ({ origin: { version }, case: { hashVersion: 2, ...run }, expected, ...more });

test('a case of today stays as it is', () => {
  for (const scenario of catalogue.scenarios.slice(0, 10)) {
    const file = JSON.parse(JSON.stringify(fileOf('0.11.0', draw(1, scenario, { faults: catalogue.faults }))));
    expect(upgradedCaseFile(file)).toEqual(file);
  }
});

test.each([
  ['a case of Kelpie', fileOf('0.9.0'), { invariant: 'work-succeeds', identity: undefined }],
  ["a user's invariant with such an id", fileOf('0.9.0', {}, { module: './a.sim.js' }), {}],
  ['an identity of 0.7.0', fileOf('0.7.0', {}, { module: './a.sim.js' }), { identity: undefined }],
  ['the first hash', fileOf('0.6.0', { hashVersion: undefined }, { module: './a.sim.js' }), { traceHash: '' }],
])('what %s expects', (_what, file, changes) => expect(upgradedCaseFile(file).expected).toEqual({ ...expected, ...changes }));

test.each(['calls-are-answered', 'every-call-answered', 'calls-end-in-time', 'renewals-are-on-time'])(
  '%s is an invariant of today',
  (id) => {
    const ids = catalogue.invariants.flatMap(idsOf);
    expect([ids.includes(id), ids.includes(upgradedInvariant(id))]).toEqual([false, true]);
  },
);

test('a timeout of a service closes its connection, unless the case says otherwise', () => {
  const faults = [{}, { silence: 'within-response' }].map((params) => ({ id: 'service/timeout', params }));
  expect(upgradedCaseFile(fileOf('0.3.0', { faults })).case.faults.map(({ params }) => params.silence)).toEqual([
    'closes',
    'within-response',
  ]);
});

test('a plan of races loses its retired fields, and keeps the key of the answers of its server', () => {
  const plan = { trial: { kind: 'concurrent', audits: ['log'] }, habits: { ignoresNames: true }, rules: { journals: ['tries'] } };
  const file = fileOf('0.10.0', { scenario: 'races', workload: { plan } }, { serverAnswers: {} });
  const once = upgradedCaseFile(file);
  expect(once.case.workload).toEqual({
    plan: { trial: { kind: 'concurrent' }, habits: {}, rules: { records: [expect.objectContaining({ path: 'tries' })] } },
    answerKey: { plan, hasMeanings: true },
  });
  expect(upgradedCaseFile(once)).toEqual(once);
});

test('a stored failure keeps its place and the kind of its message, but no kind that stands for several checks', () => {
  const lines = ['a.js:1'];
  const results = [{ placed: { formerKind: 'a', placeKind: 'b', lines } }, { placed: { formerKind: 'c', placeKind: 'c', lines } }];
  expect(upgradedBatch({ results }, false).results).toEqual([{ place: lines, wordedKind: 'a' }, { place: lines }]);
});

test('a report has its faults without an effect under either name, and the objections of TLC', () => {
  const run = { seed: 3, specs: [{ module: 'Log', result: 'disagrees', reason: 'no step' }] };
  expect(upgradedReport({ impotent: ['a'], tlc: { runs: [run] } })).toEqual({
    withoutEffect: ['a'],
    tlc: { runs: [{ seed: 3, specs: [{ module: 'Log', result: 'rejected', reason: 'no step' }] }] },
    objections: [{ seed: 3, module: 'Log', reason: 'no step' }],
  });
  expect(upgradedReport({ withoutEffect: ['b'] }).withoutEffect).toEqual(['b']);
});

test.each([
  ['shop/assert-0a1b2c3d@kill', 'shop/assert-ffffffff@kill', true],
  ['shop/assert-0a1b2c3d@kill', 'shop/assert-ffffffff@no-fault', false],
  ['shop/assert-0a1b2c3d@kill', 'shop/crash-ffffffff@kill', false],
  ['nonsense', '', false],
])('%s may name the group %s: %s', (stored, id, may) => expect(mayNameGroup(stored, id)).toBe(may));

test.each([
  ['lost-update/pay#2', 'write-skew/pay', true],
  ['lost-update/POST /a/b@users.coins', 'race/POST /a/b', true],
  ['lost-update/pay', 'lost-update/payout', false],
])('%s may name the finding %s: %s', (stored, id, may) => expect(mayNameFinding(stored, id)).toBe(may));

test('no upgrade throws for a damaged file', () => {
  const names = fc.constantFrom(
    ...'case expected workload plan trial faults params results placed tlc runs specs origin sightings'.split(' '),
  );
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 5 },
      fc.jsonValue({ maxDepth: 0 }),
      fc.array(tie('value'), { maxLength: 2 }),
      fc.dictionary(names, tie('value'), { maxKeys: 4 }),
    ),
  }));
  const upgrades = [upgradedCaseFile, upgradedHeader, (batch) => upgradedBatch(batch, true), upgradedReport, upgradedShard, upgradedEvent];
  fc.assert(fc.property(value, (stored) => upgrades.forEach((upgrade) => expect(() => upgrade(stored)).not.toThrow())));
});

test('the beginning of a built-in fault gets its impact, unless it has one', () => {
  const begins = (fault) => ({ incarnation: 0, body: { type: 'fault', fault, label: `${fault}#1`, action: 'begins' } });
  expect(upgradedEvent(begins('clock/skew')).details).toEqual({ effects: ['clock'], disturbs: ['wall-clock'] });
  for (const event of [begins('my/own'), { ...begins('clock/skew'), details: { disturbs: [] } }])
    expect(upgradedEvent(event)).toEqual(event);
});
