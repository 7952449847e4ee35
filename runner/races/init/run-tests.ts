/** Runs the user's tests with the recorder in each of their Node processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { shellCommand } from '../../../reports/shell-command.js';
import { UsageError } from '../../../src/core/usage-error.js';
import {
  DATA_BYTES_MAX,
  DIRECTORY_VARIABLE,
  type Exchange,
  JOURNAL_ENDING,
  type Peer,
  PEER_ENDING,
  ROWS_MAX,
  TOO_LARGE_FILE,
  VARIABLES_FILE,
} from './journal.js';

const PRELOAD = new URL('./recorder/preload.js', import.meta.url);
const POLL_MS = 200;
const HAS_GROUPS = process.platform !== 'win32';

export interface TestRun {
  /** For a shell. */
  readonly command: string;
  readonly project: string;
  /** An empty one, for the files of the recorder. */
  readonly directory: string;
  /** The names of those that may be stored. */
  readonly variables: readonly string[];
  readonly signal: AbortSignal;
}

export interface Tested {
  readonly exchanges: readonly Exchange[];
  readonly peers: readonly Peer[];
  /** The exit code, or the name of a signal. */
  readonly ending: number | string;
}

/** A script like `NODE_OPTIONS=--experimental-vm-modules jest` replaces the variable. So a `node` early in PATH adds the recorder again. */
function environmentOf(directory: string): NodeJS.ProcessEnv {
  const { PATH = '', NODE_OPTIONS = '' } = process.env;
  const option = `--require ${JSON.stringify(fileURLToPath(PRELOAD))}`;
  const env = { ...process.env, NODE_OPTIONS: `${NODE_OPTIONS} ${option}`, [DIRECTORY_VARIABLE]: directory };
  if (!HAS_GROUPS) return env;
  const bin = join(directory, 'bin');
  const nodes = PATH.split(delimiter).map((one) => join(one, 'node'));
  const node = shellCommand([nodes.find(existsSync) ?? process.execPath]);
  mkdirSync(bin);
  writeFileSync(join(bin, 'node'), `#!/bin/sh\nNODE_OPTIONS="$NODE_OPTIONS "${shellCommand([option])} exec ${node} "$@"\n`, {
    mode: 0o700,
  });
  return { ...env, PATH: bin + delimiter + PATH };
}

/** A process that was killed may have left a part of its last line. */
function exchangesIn(journal: string): readonly Exchange[] {
  const lines = journal.split('\n').slice(0, -1);
  return [...new Map(lines.map((line) => JSON.parse(line) as Exchange).map((one) => [one.id, one])).values()];
}

const textsIn = (directory: string, ending: string): readonly string[] =>
  readdirSync(directory)
    .filter((name) => name.endsWith(ending))
    .map((name) => readFileSync(join(directory, name), 'utf8'))
    .filter((text) => text !== '');

/** Throws UsageError for a database that is too large, after it has ended the tests. */
export async function runTests({ command, project, directory, variables, signal }: TestRun): Promise<Tested> {
  writeFileSync(join(directory, VARIABLES_FILE), JSON.stringify(variables));
  const tooLarge = join(directory, TOO_LARGE_FILE);
  // Without an input, no runner waits in its watch mode.
  const stdio = ['ignore', 'inherit', 'inherit'] as const;
  const child = spawn(command, { shell: true, cwd: project, env: environmentOf(directory), stdio: [...stdio], detached: HAS_GROUPS });
  const watch = setInterval(() => {
    if (child.pid === undefined || !(signal.aborted || existsSync(tooLarge))) return;
    try {
      process.kill(HAS_GROUPS ? -child.pid : child.pid);
    } catch {
      // They have just ended.
    }
  }, POLL_MS);
  const [code, killedBy] = (await once(child, 'exit').finally(() => clearInterval(watch))) as [number | null, string];
  signal.throwIfAborted();
  if (existsSync(tooLarge))
    throw new UsageError(
      `--record: the database '${readFileSync(tooLarge, 'utf8')}' has more than ${ROWS_MAX} rows or ${DATA_BYTES_MAX / 1e6} MB, so the tests were stopped and nothing was kept; run them on a database that has only their own data`,
    );
  return {
    exchanges: textsIn(directory, JOURNAL_ENDING).flatMap(exchangesIn),
    peers: textsIn(directory, PEER_ENDING).map((text) => JSON.parse(text) as Peer),
    ending: code ?? killedBy,
  };
}
