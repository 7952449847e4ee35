import { expect, test } from 'vitest';
import { buildIn, installedDirectory } from '../../../src/servers/postgres/binary/builds.js';
import { extensionFiles } from '../../../src/servers/postgres/engine/extensions.js';
import { SIMULATED_EXTENSIONS, withSimulatedExtensions } from './extensions.js';

test('a dump keeps only the extensions that can be simulated', () => {
  const linesOf = (name: string) => [`CREATE EXTENSION IF NOT EXISTS ${name} WITH SCHEMA public;`, `COMMENT ON EXTENSION ${name} IS 'x';`];
  const kept = linesOf('"uuid-ossp"');
  expect(withSimulatedExtensions([...kept, ...linesOf('pgrowlocks')].join('\n'))).toEqual({
    sql: [...kept, ...linesOf('pgrowlocks').map((line) => `-- ${line}`)].join('\n'),
    leftOut: ['pgrowlocks'],
  });
});

test('the list is that of PGlite', () => {
  const files = extensionFiles(buildIn(installedDirectory()));
  const shipped = [...files.keys()].flatMap((path) => /([^/]+)\.control$/.exec(path)?.[1] ?? []);
  expect(SIMULATED_EXTENSIONS).toEqual(shipped.sort());
});
