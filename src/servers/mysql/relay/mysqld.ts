/** Starts the private server. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { PrivateServer, until } from '../../lockstep/private-server.js';
import { type FoundProgram, MYSQLD, requireProgram } from '../../lockstep/programs.js';
import { cachedData, type FileTree } from '../../schema/data-cache.js';
import { Connection } from './connection.js';
import { DOCUMENTED, FLAGS, optionsOf, RUNNING, STORAGE } from './settings.js';

/** The server makes these again. */
const NOT_KEPT = /^#innodb_temp|^ibtmp|\.dblwr$|^ib_buffer_pool$/;
const COMMON = optionsOf({ ...DOCUMENTED, ...STORAGE });

/** As root, it starts only if that is asked for by name. */
const commonArguments = (directory: string): readonly string[] => [
  '--no-defaults',
  `--datadir=${join(directory, 'data')}`,
  `--tmpdir=${directory}`,
  ...(process.getuid?.() === 0 ? [`--user=${userInfo().username}`] : []),
  ...COMMON,
];

const socketIn = (directory: string): string => join(directory, 'socket');

async function initialized({ path }: FoundProgram): Promise<FileTree> {
  const server = new PrivateServer(path, (directory) => [
    ...commonArguments(directory),
    '--initialize-insecure',
    '--auto-generate-certs=off',
  ]);
  try {
    server.start();
    const output = await server.ended;
    if (output.includes('[ERROR]') || !output.includes('empty password'))
      throw new Error(`'${path}' cannot make its data directory:\n${output}`);
    const data = join(server.directory, 'data');
    const names = readdirSync(data, { recursive: true, encoding: 'utf8' }).filter((name) => !NOT_KEPT.test(name));
    return new Map(
      names.sort().map((name) => [name, statSync(join(data, name)).isDirectory() ? undefined : readFileSync(join(data, name))]),
    );
  } finally {
    server.remove();
  }
}

/** Resolves to the path of its socket. To initialize takes longer than all the rest, so the empty data directory is cached. */
export async function startMysqld(cacheDirectory: string): Promise<string> {
  const program = await requireProgram(MYSQLD);
  const files = await cachedData(cacheDirectory, [program.path, program.version, ...COMMON], () => initialized(program));
  const server = new PrivateServer(program.path, (directory) => [
    ...commonArguments(directory),
    `--socket=${socketIn(directory)}`,
    `--pid-file=${join(directory, 'pid')}`,
    ...optionsOf(RUNNING),
    ...FLAGS,
  ]);

  const data = join(server.directory, 'data');
  mkdirSync(data);
  for (const [name, content] of files) {
    if (content === undefined) mkdirSync(join(data, name));
    else writeFileSync(join(data, name), content);
  }
  server.start();

  const socketPath = socketIn(server.directory);
  const first = await server.whileStarting(until('started', () => Connection.open(socketPath).catch(() => undefined)));
  first.close();
  return socketPath;
}
