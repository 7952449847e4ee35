import { expect, test } from 'vitest';
import { keptBy } from '../../../src/races/stores/postgres/inserts.js';
import { divideRows } from './shared-rows.js';

const insert = (table: string, values: readonly string[]) =>
  `insert into ${table} (a) overriding system value values\n${values.map((value) => `  ('${value}')`).join(',\n')};\n`;
const MANY = [...Array(300).keys()].map((nth) => `it''s ${nth}),\n  (;\n`);
const FILES = [insert('big', [...MANY, 'x', 'x']) + insert('small', ['1']), insert('big', ['x', 'y', ...MANY]) + insert('small', ['1'])];

test('the rows that all states of a large table have are loaded once', () => {
  const { shared, own } = divideRows(FILES, '', false);
  expect(shared).toContain(insert('big', [...MANY, 'x']));
  expect(shared).not.toContain('small');
  expect(own).toEqual(['x', 'y'].map((value) => `-- kelpie-dst: keep big\n${insert('big', [value])}${insert('small', ['1'])}`));
  expect(own.map(keptBy)).toEqual([['big'], ['big']]);
});

test('a table that one state lacks stays in the files, and so does a partition', () => {
  expect(divideRows([...FILES, ''], '', false)).toEqual({ shared: '', own: [...FILES, ''] });
  expect(divideRows(FILES, 'ALTER TABLE ONLY whole ATTACH PARTITION big DEFAULT;', false)).toEqual({ shared: '', own: FILES });
});

test('a row cannot keep a table', () => expect(keptBy(insert('small', ['\n-- kelpie-dst: keep big\n']))).toEqual([]));
