import { expect, test } from 'vitest';
import { projectWith } from '../../../node/loader/fixtures/projects.js';
import { scriptError, scriptsOf } from './schema.js';

test('a file that undoes a migration is left out, and one whose name only ends with down is not', () => {
  const forward = [
    '1.up.sql',
    '2-a-up.sql',
    '3/up.sql',
    '4_b.sql',
    '5_scale_down.sql',
    '6.do.c.sql',
    'V1__d.sql',
    'V1.1__e.sql',
    'V2__f.sql',
    'V2_1__g.sql',
    'R__view.sql',
  ];
  const back = ['1.down.sql', '2-a-down.sql', '3/down.sql', '4_b_down.sql', '6.undo.c.sql', 'U1__d.sql'];
  const project = projectWith(Object.fromEntries([...back, ...forward].map((name) => [`sql/${name}`, name])));
  expect(scriptsOf({ files: './sql' }, project).map(({ sql }) => sql)).toEqual(forward);
});

test('a byte order mark is dropped, as psql does', () => {
  expect(scriptsOf({ files: './a.sql' }, projectWith({ 'a.sql': '\uFEFFselect 1' }))[0]?.sql).toBe('select 1');
});

test.each([
  ['-- migrate:up', '-- migrate:down transaction:false'],
  ['-- Up Migration', '-- Down Migration'],
  ['-- Up Migration: add it', '-- Down Migration: drop it'],
  ['-- +goose Up', '-- +goose Down'],
  ['-- +migrate Up', '-- +migrate Down'],
])('only the section after %s runs, at its own lines', (up, down) => {
  const linesOf = (...lines: string[]) =>
    scriptsOf({ files: './a.sql' }, projectWith({ 'a.sql': lines.join('\r\n') }))[0]?.sql.split(/\r?\n/);
  // For node-pg-migrate itself, that remark would begin the way back.
  const remark = up.includes('Migration') ? '-- no down migration' : '-- down migration is not needed';
  expect(linesOf(up, remark, 'create', down, 'drop')).toEqual([up, remark, 'create', '', '']);
  expect(linesOf(down, 'drop', up, 'create')).toEqual(['', '', up, 'create']);
});

test.each([
  ['COPY a (x) FROM stdin;\n1\n\\.', 'syntax error at or near "1"', /--inserts$/],
  ['alter table a owner to shop', 'role "shop" does not exist', /--no-owner/],
  ['selec', 'syntax error at or near "selec"', /\(SQLSTATE 42000\)$/],
])('the error of %j has a remedy if it comes from a dump', (sql, message, expected) => {
  expect(scriptError({ name: 'a.sql', sql }, { code: '42000', message } as never).message).toMatch(expected);
});
