/** `init --races --record`: runs the tests, makes a description of their requests, and tries it. */
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative, sep } from 'node:path';
import { counted, printable } from '../../../reports/text.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { findProgram } from '../../../src/servers/lockstep/programs.js';
import { isDatabase, type Server, serversOf } from '../../init/draft-servers.js';
import { appOf, descriptionName, type FirstRaces } from '../../init/races-draft.js';
import { routesOf } from '../../init/read-routes.js';
import { servicePackages } from '../../init/service-packages.js';
import { ignoredIn, ignoreInGit } from '../../files/git-ignore.js';
import { OWNER_ONLY, unwritten, writeWholeSync } from '../../files/write-whole.js';
import { printText } from '../../output/print.js';
import { describe, type Recording } from './description.js';
import { type Examples, examplesOf } from './examples.js';
import { isProved, proofText, prove } from './proof/prove.js';
import { type Attempt, bestAttempt, mockedServers } from './proof/repairs.js';
import { variableNames } from './recorded-variables.js';
import { runTests, type Tested } from './run-tests.js';
import { installedAt } from '../../../src/node/loader/project-folder.js';

/** The findings of `races` go there too, and show the same rows. */
const OWN_DIRECTORY = '.kelpie-dst';
const BY_HAND = 'or leave out --record for a draft to complete by hand';

export interface Recorded extends FirstRaces {
  /** How its requests have fared in the simulator. */
  readonly proof: string;
  /** Whether each has responded as in the tests. */
  readonly isProved: boolean;
  /** The name that the description gets in a fresh clone. */
  readonly pathInClone: string;
  /** Of the service, in the project. */
  readonly entry: string;
  readonly summary: string;
}

const ignoreLineOf = (path: string): string => `/${path.replace(/[\\*?[]/g, '\\$&')}`;
const targetOf = (path: string): string => join(OWN_DIRECTORY, 'recording', path.replace(/\.races\.\w+$/, ''));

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
    `--record: '${command}'${failure} sent no request to a Node server that it started; name tests that use supertest, fastify.inject, a fetch handler or a listening server outside a container, ${BY_HAND}`,
  );
}

/** Replaces the files of an earlier attempt. Throws UsageError. */
function writeFiles({ project, target }: Recording, files: Iterable<readonly [path: string, text: string]>): void {
  rmSync(join(project, target), { recursive: true, force: true });
  for (const [path, text] of files) {
    try {
      mkdirSync(dirname(join(project, path)), { recursive: true });
      writeWholeSync(join(project, path), text, OWNER_ONLY);
    } catch (error) {
      throw unwritten(path, 'file', error);
    }
  }
}

/** What the simulator lacks to run these servers. */
async function uninstalled(project: string, servers: readonly Server[]): Promise<readonly string[]> {
  const packages = servers.flatMap(({ peer }) => peer?.name ?? []).filter((name) => installedAt(name, project) === undefined);
  const programs = servers.map(async ({ binary, maker }) =>
    binary === undefined
      ? []
      : findProgram(binary).then(
          () => [],
          () => [maker],
        ),
  );
  return [...packages, ...(await Promise.all(programs)).flat()];
}

/** Leaves no description behind. */
async function tried(recording: Recording, path: string, signal: AbortSignal): Promise<Attempt> {
  const { project } = recording;
  const missing = await uninstalled(project, describe(recording).servers);
  if (missing.length > 0) {
    const proof = { obstacle: `it needs ${missing.join(' and ')}; install that as shown above`, mismatches: [], unreached: [] };
    // Only an attempt could show that the app does without them.
    return { recording: { ...recording, mocked: mockedServers(recording) }, proof, notes: [] };
  }
  printText('\nStarting the app in the simulator.\n');
  try {
    return await bestAttempt(recording, (one) => {
      const { text, files } = describe(one);
      writeFiles(one, [...files, [path, text]]);
      return prove(project, path, one.used, signal);
    });
  } finally {
    rmSync(join(project, path), { force: true });
    writeFiles(recording, []);
  }
}

/** Writes the data into the project, and lets Git ignore it and the description. Throws UsageError. @param entry empty for the program of the script `start` */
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
    if (examples.used.length === 0) throw nothingUsable(command, tested, examples);

    const exists = (path: string): boolean => existsSync(join(project, path));
    const path = firstName(descriptionName(app), (one) => !exists(one) && !exists(targetOf(one)));
    ignoreInGit(project, [`/${OWN_DIRECTORY}/`, ignoreLineOf(path)]);
    const observed = { ...examples, project, app, peers: tested.peers, variables, source, target: targetOf(path) };
    const { recording, proof, notes } = await tried({ ...observed, mocked: [], startsOnRows: false }, path, signal);
    const { text, files, advice, servers } = describe(recording);
    writeFiles(recording, files);
    const summary = [
      `\nRecorded ${counted(examples.routes, 'route')} from ${counted(tested.exchanges.length, 'request')}.\n`,
      tested.ending === 0 ? '' : `The tests ended with ${tested.ending}, so routes may be missing.\n`,
      examples.routesOfOneUser === 0 ? '' : oneUserText(examples),
      examples.unusable.length === 0 ? '' : `Not used:\n${unusableText(examples)}`,
      ...[...advice, ...notes].map((sentence) => `${printable(sentence)}\n`),
    ];
    return {
      path,
      text,
      proof: proofText(proof, recording.used),
      isProved: isProved(proof),
      entry: `./${relative(project, app.path).replaceAll(sep, '/')}`,
      pathInClone: firstName(descriptionName(app), (one) => !exists(one) || ignoredIn(project).includes(ignoreLineOf(one))),
      summary: summary.join(''),
      servers,
      binaries: servers.flatMap(({ binary }) => binary ?? []),
    };
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}
