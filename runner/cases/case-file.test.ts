import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { idsOf } from '../../src/core/invariant.js';
import { FORMER_INVARIANT_IDS } from '../../src/core/former-fields.js';
import { readCaseFile, writeCaseFile } from './case-file.js';
import { find } from './catalogue.js';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';
import { draw } from './draw.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-case-file-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

test.each([...FORMER_INVARIANT_IDS, ['conservation', 'conservation'], [null, null]])(
  'a saved case that expects %s expects %s when it is read',
  async (saved, current) => {
    const path = join(folder, 'case.json');
    const run = draw(7, find('scenario', catalogue.scenarios, 'kelpie-cluster'), { faults: catalogue.faults });
    const expected = { verdict: 'violation', invariant: saved, signature: 'x', traceHash: '' } as const;
    await writeCaseFile(path, { case: run, expected, reproduce: '' });
    expect((await readCaseFile(path)).expected).toEqual({ ...expected, invariant: current });
  },
);

test('every former invariant id stands for an invariant of the catalogue', () => {
  const ids = catalogue.invariants.flatMap(idsOf);
  expect(ids).toEqual(expect.arrayContaining([...FORMER_INVARIANT_IDS.values()]));
  for (const former of FORMER_INVARIANT_IDS.keys()) expect(ids).not.toContain(former);
});
