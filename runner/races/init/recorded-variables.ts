/** The variables of a recorded description: those that the app's code names, with the values that they had in the tests. */
import { draftedVariables, type Server } from '../../init/draft-servers.js';
import { sourcesOfProgram } from '../../init/project-sources.js';
import { variablesReadBy } from '../../init/read-variables.js';
import type { Database } from './journal.js';

/** Packages read these: drivers of PostgreSQL, and most frameworks. */
const OF_PACKAGES = ['PGHOST', 'PGPORT', 'PGUSER', 'PGDATABASE', 'PGOPTIONS', 'NODE_ENV'];
/** They describe this machine. */
const OF_MACHINE = /^(?:PATH|HOME|PWD|TMPDIR|NODE_OPTIONS)$/;
/** As in `required('JWT_SECRET')`, which matters only where the code has `env[name]`. */
const QUOTED_NAME = /['"`]([A-Z][A-Z\d_]+)['"`]/g;
const LISTENS_OUTSIDE_TESTS = /NODE_ENV\s*!==?\s*['"]test['"][^]{0,200}\.listen\(/;

export function variableNames(entry: string, project: string): readonly string[] {
  const text = [...sourcesOfProgram(entry, project).values()].map((source) => source.text).join('\n');
  const quoted = /\benv\[[^'"]/.test(text) ? [...text.matchAll(QUOTED_NAME)].map(([, name = '']) => name) : [];
  const names = new Set([...variablesReadBy(entry, project).keys(), ...quoted, ...OF_PACKAGES]);
  if (LISTENS_OUTSIDE_TESTS.test(text)) names.delete('NODE_ENV');
  return [...names].filter((name) => !OF_MACHINE.test(name)).sort();
}

/**
 * Simulated servers accept any login, so those that the tests have mocked get made-up values. So does the URL of a database to which the tests connect by themselves.
 * @param servers the recorded database, and then the mocked servers
 */
export function recordedVariables(
  recorded: Readonly<Record<string, string>>,
  names: readonly string[],
  { maker, port, name: database }: Database,
  servers: readonly Server[],
): Readonly<Record<string, string>> {
  const read = new Map(names.map((name) => [name, false]));
  const draftOf = (some: readonly Server[]): readonly (readonly [string, string])[] =>
    Object.entries(draftedVariables(read, some).env).filter(([name]) => read.has(name));
  const own = Object.entries(recorded).filter(([name]) => maker === 'postgres' || !name.startsWith('PG'));
  const isAddressed = own.some(([, value]) => value.includes(String(port)) || value.startsWith(maker) || value === database);
  const urls = draftOf(servers.slice(0, 1)).filter(([, value]) => !isAddressed && value.includes('://'));
  return Object.fromEntries([
    // A path in place of a host is a Unix socket, which simulated servers do not have.
    ...own.map(
      ([name, value]) => [name, /(?:PG|DB|DATABASE|POSTGRES)_?HOST$/.test(name) && value.startsWith('/') ? 'localhost' : value] as const,
    ),
    ...urls.map(([name, url]) => [name, url.replace(/[^/]*$/, encodeURIComponent(database))] as const),
    ...draftOf(servers.slice(1)),
  ]);
}
