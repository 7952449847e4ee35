import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { projectWith } from '../../node/loader/fixtures/projects.js';
import { withQueries } from '../postgres/setup/queries.js';
import { scriptsOf as scriptsOfOwner } from './schema.js';

const scriptsOf = (schema, directory, onCaveat) => scriptsOfOwner(schema, { maker: 'postgres', directory }, onCaveat);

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
  const back = [
    'revert/a.sql',
    '4_b.rollback.sql',
    '._4_b.sql',
    '1.down.sql',
    '2-a-down.sql',
    '3/down.sql',
    '4_b_down.sql',
    '6.undo.c.sql',
    'U1__d.sql',
  ];
  const project = projectWith(Object.fromEntries([...back, ...forward].map((name) => [`sql/${name}`, name])));
  expect(scriptsOf({ files: './sql' }, project, expect.unreachable).map(({ sql }) => sql)).toEqual(forward);
});

test('a byte order mark is dropped, as psql does', () => {
  expect(scriptsOf({ files: './a.sql' }, projectWith({ 'a.sql': '\uFEFFselect 1' }), expect.unreachable)[0]?.sql).toBe('select 1');
});

test.each([
  ['-- migrate:up', '-- migrate:down transaction:false'],
  ['-- Up Migration', '-- Down Migration'],
  ['-- Up Migration: add it', '-- Down Migration: drop it'],
  ['-- +goose Up', '-- +goose Down'],
  ['-- +migrate Up', '-- +migrate Down'],
])('only the section after %s runs, at its own lines', (up, down) => {
  const linesOf = (...lines: string[]) =>
    scriptsOf({ files: './a.sql' }, projectWith({ 'a.sql': lines.join('\r\n') }), expect.unreachable)[0]?.sql.split(/\r?\n/);
  // For node-pg-migrate itself, that remark would begin the way back.
  const remark = up.includes('Migration') ? '-- no down migration' : '-- down migration is not needed';
  expect(linesOf(up, remark, 'create', down, 'drop')).toEqual([up, remark, 'create', '', '']);
  expect(linesOf(down, 'drop', up, 'create')).toEqual(['', '', up, 'create']);
});

function read(files: Record<string, string | Buffer>, path = './sql') {
  const caveats: string[] = [];
  const [script] = scriptsOf({ files: path }, projectWith(files), ({ text }) => caveats.push(text));
  return { sql: script?.sql, caveats };
}

test('migrations that are not run are named, and other files are not', () => {
  const names = [
    '1.sql',
    '2.js',
    '3.SQL',
    '4.js',
    'sqls/4-up.sql',
    'README.md',
    'index.ts',
    'migration_lock.toml',
    'meta/0000_snapshot.json',
  ];
  expect(read(Object.fromEntries(names.map((name) => [`sql/${name}`, '']))).caveats).toEqual([expect.stringContaining(': 2.js, 3.SQL. ')]);
});

test.each([
  ['UTF-16', Buffer.from('\uFEFFKöln €', 'utf16le')],
  ['gzip', gzipSync('Köln €')],
])('a file in %s keeps its letters', (_name, bytes) => {
  expect(read({ dump: bytes }, './dump')).toMatchObject({ sql: 'Köln €', caveats: [] });
});

test('a file in another encoding is refused with the option of its dump', () => {
  expect(() => read({ dump: Buffer.from('Köln', 'latin1') }, './dump')).toThrow(
    /file dump of postgres\(\) cannot be read: .* --encoding UTF8$/,
  );
});

test('an archive of pg_dump is refused with the command that converts it', () => {
  expect(() => read({ dump: 'PGDMP\x01' }, './dump')).toThrow('pg_restore --file');
});

test.each(["'%'", "E'\\'%'", '"%"', '$a$ $$ % $a$', '/* /* */ % */'])('nothing within %s splits a script', (quote) => {
  const sql = `select a$b$, ${quote.replace('%', ';\n\\i x\ncopy t from stdin;\n')}; -- it's \\i`;
  expect(withQueries([{ name: 'a.sql', sql }])[0]?.queries).toEqual([{ sql, start: 0 }]);
});

test.each([
  ['select 1;\n\\i other.sql', 'the psql command \\i in line 2'],
  ['\\connect a\n\\connect b', 'several databases (a, b)'],
])('%j is refused by name', (sql, message) => {
  expect(() => withQueries([{ name: 'a.sql', sql }])).toThrow(message);
});

test('a row of a dump does not begin a down section', () => {
  const dump = '--\n-- PostgreSQL database dump\nCOPY notes FROM stdin;\n-- down migration\n\\.';
  expect(read({ dump }, './dump').sql).toBe(dump);
});
