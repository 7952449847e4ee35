import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { catalogue } from '../../scenarios/kelpie-catalogue.js';

const page = readFileSync(new URL('../../docs/kelpie/rust-names.md', import.meta.url), 'utf8');

/** The names in each cell of a section's table, without the first column. */
function rowsOf(heading: string): readonly (readonly (readonly string[])[])[] {
  const [section = ''] = page.split(`\n## ${heading}\n`)[1]?.split('\n## ') ?? [];
  const rows = section.split('\n').filter((line) => line.startsWith('| `'));
  expect(rows.length).toBeGreaterThan(0);
  const namesIn = (cell: string): readonly string[] => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);
  return rows.map((row) => row.split('|').slice(2).map(namesIn));
}

test('the faults of the page exist', () => {
  const named = rowsOf('Faults').flatMap(([faults = []]) => faults);
  expect(catalogue.faults.map(({ id }) => id)).toEqual(expect.arrayContaining(named));
});

test('the bugs of the page exist, with their configurations', () => {
  const named = rowsOf('Bugs').map((cells) => cells.flat().join(' '));
  expect(catalogue.bugs.map(({ id, spec }) => `${id} ${spec?.module}/${spec?.config}`)).toEqual(expect.arrayContaining(named));
});

test('the invariants of the page exist, with their operators', () => {
  const named = rowsOf('Invariants').map((cells) => cells.flat().join(' '));
  const known = catalogue.scenarios.flatMap(({ invariants }) => invariants).map(({ id, spec }) => `${id} ${spec}`);
  expect([...new Set(known)]).toEqual(expect.arrayContaining(named));
});
