import { expect, test } from 'vitest';
import { projectWith } from '../../../node/loader/fixtures/projects.js';
import { scriptsOf } from './schema.js';

test('a file that undoes a migration is left out, and one whose name only ends with down is not', () => {
  const forward = ['1.up.sql', '2-a-up.sql', '3/up.sql', '4_b.sql', '5_scale_down.sql'];
  const back = ['1.down.sql', '2-a-down.sql', '3/down.sql', '4_b_down.sql'];
  const project = projectWith(Object.fromEntries([...back, ...forward].map((name) => [`sql/${name}`, name])));
  expect(scriptsOf({ files: './sql' }, project).map(({ sql }) => sql)).toEqual(forward);
});

test('a byte order mark is dropped, as psql does', () => {
  expect(scriptsOf({ files: './a.sql' }, projectWith({ 'a.sql': '\uFEFFselect 1' }))[0]?.sql).toBe('select 1');
});
