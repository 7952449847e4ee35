/** Finds the program of a real server, and checks its version. Nothing is ever downloaded, and no running server is used. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const VERSION_MS_MAX = 60_000;

export interface ServerBinary {
  /** Its name on `PATH`. */
  readonly name: string;
  /** The environment variable that may have its path. */
  readonly variable: string;
  /** The versions that work, in words. */
  readonly supported: string;
  /** What to install with `micromamba`. */
  readonly condaPackage: string;
  readonly downloads: string;
  /** The version in the output of `--version`. Undefined if it is not supported. */
  versionIn(printed: string): string | undefined;
}

export interface FoundProgram {
  readonly path: string;
  readonly version: string;
}

export const MYSQLD: ServerBinary = {
  name: 'mysqld',
  variable: 'KELPIE_DST_MYSQLD',
  supported: 'MySQL 8.0 or later, and not MariaDB',
  condaPackage: 'mysql-server=8.4',
  downloads: 'https://dev.mysql.com/downloads/mysql/',
  versionIn: (printed) => (/mariadb/i.test(printed) ? undefined : /\bVer ((?:[89]|\d\d)\.\d+\.\d+)/.exec(printed)?.[1]),
};

export const MONGOD: ServerBinary = {
  name: 'mongod',
  variable: 'KELPIE_DST_MONGOD',
  supported: 'MongoDB 8.0 or later',
  condaPackage: 'mongodb=8.0',
  downloads: 'https://www.mongodb.com/try/download/community',
  versionIn: (printed) => /\bdb version v((?:[89]|\d\d)\.\d+\.\d+)/.exec(printed)?.[1],
};

/** The shell command that installs it, and the assignment that then names it. */
export const installationOf = ({
  name,
  variable,
  condaPackage,
}: ServerBinary): { readonly command: string; readonly assignment: string } => ({
  command: `micromamba create -y -p ~/${name} -c conda-forge ${condaPackage}`,
  assignment: `${variable}=$HOME/${name}/bin/${name}`,
});

export function installAdvice(binary: ServerBinary): string {
  const { command, assignment } = installationOf(binary);
  return `${command} && export ${assignment}, or put the ${binary.name} of ${binary.downloads} on PATH`;
}

/** Resolves to what a program prints. */
type Run = (program: string, args: readonly string[]) => Promise<string>;

const runProgram: Run = async (program, args) => (await promisify(execFile)(program, args, { timeout: VERSION_MS_MAX })).stdout;

/** Rejects with what is wrong, without the remedy. */
export async function findProgram(binary: ServerBinary, environment = process.env, run = runProgram): Promise<FoundProgram> {
  const { name, variable, supported } = binary;
  if (process.platform === 'win32') throw new Error(`${name} is reached through a Unix socket, so on Windows it needs WSL`);
  const given = environment[variable] || undefined;
  // It may have a password, so it is not repeated.
  if (given?.includes('://') === true) throw new Error(`${variable} is a URL, but must be the path of the program ${name}`);

  const path = given ?? name;
  const printed = await run(path, ['--version']).catch(() => undefined);
  if (printed === undefined)
    throw new Error(
      given === undefined
        ? `there is no ${name} on PATH, and ${variable} is not set`
        : `${variable} names '${given}', which does not start`,
    );
  const version = binary.versionIn(printed);
  if (version === undefined)
    throw new Error(`'${path}' is not supported: it says '${printed.trim().split('\n')[0]}', and it must be ${supported}`);
  return { path, version };
}

/** Rejects with what is wrong, and the command that installs the program. */
export function requireProgram(binary: ServerBinary): Promise<FoundProgram> {
  return findProgram(binary).catch((error: Error) => {
    throw new Error(`${error.message}. To install it: ${installAdvice(binary)}`);
  });
}
