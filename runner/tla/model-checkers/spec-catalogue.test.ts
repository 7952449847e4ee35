import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readSpecs } from './spec-catalogue.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-specs-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

/** A `specs/` folder with one spec of these files. */
function specsWith(name: string, files: Readonly<Record<string, string>>): string {
  const root = join(folder, name);
  mkdirSync(join(root, 'counter'), { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(root, 'counter', file), text);
  return root;
}

const MODULE = `---- MODULE KelpieCounter ----
(**************************)
(* Counts up and        *)
(* starts again.  And more. *)
(**************************)
VARIABLE x
====
`;
const GOOD = 'SPECIFICATION Spec\nCONSTANT Bug = "None"\nINVARIANT Small\n';

test('reads modules with their main, bug and liveness configurations', () => {
  const root = specsWith('whole', {
    'KelpieCounter.tla': MODULE,
    'KelpieCounter.cfg': GOOD,
    'KelpieCounter_NoReset.cfg': `\\* expects: Small\n${GOOD}`,
    'KelpieCounter_Liveness.cfg': '\\* engine: tlc\nSPECIFICATION LiveSpec\nPROPERTY Live\n',
    'mapping.ts': 'export {};\n',
  });
  mkdirSync(join(root, 'empty'));
  const [spec, ...others] = readSpecs(root);
  expect(others).toEqual([]);
  expect(spec).toMatchObject({ module: 'KelpieCounter', folder: 'counter', summary: 'Counts up and starts again', source: MODULE });
  expect(spec?.good).toMatchObject({ name: 'KelpieCounter', variant: '', model: { configName: 'KelpieCounter.cfg', config: GOOD } });
  expect(spec?.bugs).toMatchObject([{ variant: 'NoReset', parsed: { expects: 'Small' } }]);
  expect(spec?.liveness).toMatchObject([{ variant: 'Liveness', parsed: { properties: ['Live'] } }]);
});

test.each([
  [
    'two modules',
    { 'KelpieA.tla': MODULE, 'KelpieB.tla': MODULE },
    'specs/counter has 2 modules (KelpieA, KelpieB); move each to its own directory',
  ],
  [
    'no model that must hold',
    { 'KelpieCounter.tla': MODULE },
    'specs/counter has no KelpieCounter.cfg; add this configuration, whose invariants must hold',
  ],
  [
    'a configuration without a module',
    { 'KelpieCounter.tla': MODULE, 'Other.cfg': GOOD },
    'specs/counter/Other.cfg belongs to no module of this directory; name it KelpieCounter_<Bug>.cfg',
  ],
  [
    'a bug that does not name its invariant',
    { 'KelpieCounter.tla': MODULE, 'KelpieCounter.cfg': GOOD, 'KelpieCounter_NoReset.cfg': GOOD },
    "specs/counter/KelpieCounter_NoReset.cfg does not name the invariant that it violates; add the line '\\* expects: <Invariant>'",
  ],
])('rejects a folder with %s', (name, files, message) => {
  expect(() => readSpecs(specsWith(name, files))).toThrow(message);
});

test('every spec of this project has a summary', () => {
  for (const { module, summary } of readSpecs()) expect(summary, module).toMatch(/^[A-Z].{20,250}$/);
});
