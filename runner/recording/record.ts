/** `init --races --record`: runs the tests, and makes a description of their requests. */
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, sep } from 'node:path';
import { counted, printable } from '../../reports/text.js';
import { UsageError } from '../../src/core/usage-error.js';
import { isDatabase, serverNamed, serversOf } from '../commands/draft-servers.js';
import { appOf, descriptionName, type FirstRaces } from '../commands/init-races.js';
import { routesOf } from '../commands/read-routes.js';
import { servicePackages } from '../commands/service-packages.js';
import { unwritten } from '../files/write-whole.js';
import { describe } from './description.js';
import { type Examples, examplesOf } from './examples.js';
import { variableNames } from './recorded-variables.js';
import { runTests, type Tested } from './run-tests.js';

/** The findings of `races` go there too, and show the same rows. */
const OWN_DIRECTORY = '.kelpie-dst';
const BY_HAND = 'or leave out --record for a draft to complete by hand';

export interface Recorded extends FirstRaces {
  /** The contents of the data, by their paths in the project. */
  readonly files: ReadonlyMap<string, string>;
  /** The name that the description gets in a fresh clone. */
  readonly pathInClone: string;
  /** Of the service, in the project. */
  readonly entry: string;
  readonly summary: string;
}

const ignoreLineOf = (path: string): string => `/${path.replace(/[\\*?[]/g, '\\$&')}`;
const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
const ignoredIn = (project: string): readonly string[] => textOf(join(project, '.gitignore')).split(/\r?\n/);
const targetOf = (path: string): string => join(OWN_DIRECTORY, 'recording', path.replace(/\.races\.\w+$/, ''));

/** Throws UsageError. */
export function ignoreInGit(project: string, description: string): void {
  const path = join(project, '.gitignore');
  try {
    const lines = [`/${OWN_DIRECTORY}/`, ignoreLineOf(description)].filter((line) => !ignoredIn(project).includes(line));
    if (lines.length > 0) appendFileSync(path, `${/[^\n]$/.test(textOf(path)) ? '\n' : ''}${lines.join('\n')}\n`);
  } catch (error) {
    throw unwritten(path, 'file', error);
  }
}

/** `server.races.js`, or else `server-2.races.js`, and so on. */
function firstName(usual: string, isFree: (path: string) => boolean): string {
  let path = usual;
  for (let nth = 2; !isFree(path); nth++) path = usual.replace(/\.races\.\w+$/, `-${nth}$&`);
  return path;
}

const unusableText = ({ unusable }: Examples): string => unusable.map(([route, why]) => `  ${printable(`${route}: ${why}`)}\n`).join('');

const oneUserText = ({ routesOfOneUser }: Examples): string =>
  `Only one user is raced on ${counted(routesOfOneUser, 'route')}. For a bug that needs two, such as a last seat, let a test send the same request\n` +
  'as a second user directly after the first, and record again.\n';

function nothingUsable(command: string, { exchanges, ending }: Tested, examples: Examples): UsageError {
  const failure = ending === 0 ? '' : ` ended with ${ending}, and`;
  if (exchanges.length > 0)
    return new UsageError(
      `--record: '${command}'${failure} sent no request that can be used:\n${unusableText(examples)}Only requests that succeed and use PostgreSQL or MongoDB are recorded, and MySQL is not. Record other tests, ${BY_HAND}`,
    );
  return new UsageError(
    `--record: '${command}'${failure} sent no request to a Node server that it started; name tests that use supertest, fastify.inject or a listening server outside a container, ${BY_HAND}`,
  );
}

/** Writes nothing into the project. Throws UsageError. @param entry empty for the program of the script `start` */
export async function record(project: string, entry: string, command: string, signal: AbortSignal): Promise<Recorded> {
  const app = appOf(project, entry);
  const drafted = serversOf(servicePackages(project, app.path));
  if (String(drafted.filter(isDatabase).map(({ maker }) => maker)) === 'mysql')
    throw new UsageError('--record reads PostgreSQL and MongoDB, but not MySQL; leave it out for a draft to complete by hand');
  const variables = variableNames(app.path, project);
  const source = mkdtempSync(join(tmpdir(), 'kelpie-dst-recording-'));
  try {
    const tested = await runTests({ command, project, directory: source, variables, signal });
    const examples = examplesOf(tested.exchanges, routesOf(app.path, project));
    const [first] = examples.used;
    if (first === undefined) throw nothingUsable(command, tested, examples);

    const main = serverNamed(first.state.database.maker);
    const servers = [main, ...drafted.filter((server) => !isDatabase(server))];
    const exists = (path: string): boolean => existsSync(join(project, path));
    const path = firstName(descriptionName(app), (one) => !exists(one) && !exists(targetOf(one)));
    const { text, files, advice } = describe({ ...examples, project, app, servers, variables, source, target: targetOf(path) });
    const summary = [
      `\nRecorded ${counted(examples.routes, 'route')} from ${counted(tested.exchanges.length, 'request')}.\n`,
      tested.ending === 0 ? '' : `The tests ended with ${tested.ending}, so routes may be missing.\n`,
      examples.routesOfOneUser === 0 ? '' : oneUserText(examples),
      examples.unusable.length === 0 ? '' : `Not used:\n${unusableText(examples)}`,
      advice === undefined ? '' : `${printable(advice)}\n`,
    ];
    return {
      path,
      text,
      files,
      entry: `./${relative(project, app.path).replaceAll(sep, '/')}`,
      pathInClone: firstName(descriptionName(app), (one) => !exists(one) || ignoredIn(project).includes(ignoreLineOf(one))),
      summary: summary.join(''),
      needsPglite: main.maker === 'postgres',
      binaries: main.binary === undefined ? [] : [main.binary],
    };
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}
