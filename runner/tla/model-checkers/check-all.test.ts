import { expect, test } from 'vitest';
import { type CheckRow, checkSpecs, compared, specsNamed } from './check-all.js';
import type { Spec, SpecConfig } from './spec-catalogue.js';
import { parseConfig } from './tla-config.js';

const SOURCE = `---- MODULE KelpieCounter ----
EXTENDS Naturals
VARIABLE x
Init == x = 0
Up == x < 3 /\\ x' = x + 1
Reset == x = 3 /\\ x' = 0
Next ==
    \\/ Up
    \\/ Reset

Spec == Init /\\ [][Next]_x
Small == x < 3
Natural == x >= 0
====
`;

function config(variant: string, text: string): SpecConfig {
  const name = `KelpieCounter${variant === '' ? '' : `_${variant}`}`;
  const model = { module: 'KelpieCounter', source: SOURCE, configName: `${name}.cfg`, config: `SPECIFICATION Spec\n${text}` };
  return { name, variant, parsed: parseConfig(text, `${name}.cfg`), model };
}

const spec: Spec = {
  module: 'KelpieCounter',
  folder: 'counter',
  summary: 'Counts',
  source: SOURCE,
  good: config('', 'INVARIANT Natural\n'),
  bugs: [config('High', '\\* expects: Small\nINVARIANTS Natural Small\n'), config('Harmless', '\\* expects: Natural\nINVARIANT Natural\n')],
  liveness: [config('Liveness', '\\* engine: tlc\nPROPERTY Live\n')],
};

test('every configuration has a row, in order, with its verdict and whether that was expected', async () => {
  const reported: string[] = [];
  const rows = await checkSpecs([spec], 'embedded', { parallel: 3, onRow: ({ config: name }) => reported.push(name) });
  expect(rows.map(({ config: name }) => name)).toEqual(reported);
  expect(rows).toMatchObject([
    { config: 'KelpieCounter.cfg', expected: 'holds', verdict: 'holds', ok: true, invariant: null, distinctStates: 4, depth: 4, note: '' },
    {
      config: 'KelpieCounter_High.cfg',
      expected: 'violated',
      expectedInvariant: 'Small',
      verdict: 'violated',
      ok: true,
      invariant: 'Small',
      depth: 4,
    },
    { config: 'KelpieCounter_Harmless.cfg', verdict: 'holds', ok: false, note: 'Natural must be violated, but every invariant holds' },
    { config: 'KelpieCounter_Liveness.cfg', verdict: 'skipped', ok: true, note: 'only tlc can check it' },
  ]);
});

test('a violated model and one that cannot be checked have a note', async () => {
  const broken: Spec = {
    ...spec,
    good: config('', 'INVARIANT Small\n'),
    bugs: [config('None', '\\* expects: Nope\nINVARIANT Nope\n')],
    liveness: [],
  };
  expect(await checkSpecs([broken], 'embedded')).toMatchObject([
    { verdict: 'violated', ok: false, invariant: 'Small', note: 'every invariant and property must hold, but Small fails after Up' },
    { verdict: 'error', ok: false, note: expect.stringContaining('Nope') as string },
  ]);
});

test('a missing jar is reported before anything is checked', async () => {
  const onRow = (): never => {
    throw new Error('no configuration should be checked');
  };
  await expect(checkSpecs([spec], 'both', { tlc: { jar: '/no/such.jar' }, onRow })).rejects.toMatchObject({ code: 'jar-missing' });
});

test('different results of the engines are marked in both rows', () => {
  const row: CheckRow = {
    module: 'M',
    config: 'M.cfg',
    engine: 'embedded',
    expected: 'holds',
    expectedInvariant: null,
    verdict: 'holds',
    ok: true,
    invariant: null,
    distinctStates: 4,
    depth: 4,
    seconds: 0,
    note: '',
    counterexample: null,
  };
  const other: CheckRow = { ...row, engine: 'tlc' };
  expect(compared([row, other])).toEqual([row, other]);
  const note = 'the engines disagree: distinctStates 4 (embedded), 5 (tlc)';
  expect(compared([row, { ...other, distinctStates: 5 }])).toMatchObject([
    { ok: false, note },
    { ok: false, note },
  ]); // prettier-ignore
  const violated = { verdict: 'violated', invariant: 'A', depth: 3 } as const;
  // After a violation, the number of states depends on the order of the search.
  expect(
    compared([
      { ...row, ...violated },
      { ...other, ...violated, distinctStates: 9 },
    ]),
  ).toMatchObject([{ ok: true }, { ok: true }]); // prettier-ignore
  expect(
    compared([
      { ...row, ...violated },
      { ...other, ...violated, depth: 4 },
    ])[0]?.note,
  ).toBe('the engines disagree: depth 3 (embedded), 4 (tlc)');
  const skipped: CheckRow = { ...row, verdict: 'skipped' };
  expect(compared([skipped, other])).toEqual([skipped, other]);
});

test('specs are found by module, folder and short name', () => {
  for (const name of ['KelpieCounter', 'counter', 'Counter']) expect(specsNamed([name], [spec]).specs).toEqual([spec]);
  expect(specsNamed(['none'], [spec])).toEqual({ specs: [], unknown: ['none'] });
  expect(specsNamed([]).specs.length).toBeGreaterThanOrEqual(11);
});
