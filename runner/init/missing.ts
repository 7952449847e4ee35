/** What a fresh runner would lack for the workflow that `init` writes. It has only what is committed. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { pathWord, shellCommand } from '../../reports/shell-command.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { isWithin } from '../../src/node/loader/places.js';
import { installationOf } from '../../src/servers/lockstep/programs.js';
import type { Job, Repository } from './workflow.js';

const LOCAL_PACKAGE = /^(?:(?:file|link|portal):(?:\/\/(?=\/))?|(?=\.{0,2}\/))(.+)/;
const NOT_IGNORED = 1;

/** Where a project takes kelpie-dst from. */
export interface Source {
  /** Of the package.json that lists it. */
  readonly directory: string;
  readonly version: string;
}

const shown = (path: string): string => exact(relative(process.cwd(), path));

/** Without git or a repository, only the usual pattern is known. */
function isIgnored(path: string, root: string): boolean {
  const { status } = spawnSync('git', ['check-ignore', '--quiet', '--', `./${relative(root, path)}`], { cwd: root, stdio: 'ignore' });
  if (status === 0 || status === NOT_IGNORED) return status === 0;
  const list = join(root, '.gitignore');
  return path.endsWith('.tgz') && existsSync(list) && /^\*\.tgz\s*$/m.test(readFileSync(list, 'utf8'));
}

const ignoredText = (what: string, path: string): string =>
  `Git ignores ${what} ${shown(path)}, which the workflow needs. Commit it with: ${shellCommand(['git', 'add', '--force', pathWord(shown(path))])}`;

/** @param isPacked false if the commands that `init` prints will make the tarball */
function ofPackage({ directory, version }: Source, { root, manager }: Repository, isPacked: boolean): readonly string[] {
  const given = LOCAL_PACKAGE.exec(version)?.[1];
  if (given === undefined) return [];
  const path = resolve(directory, given);
  const remedy = `Put the tarball of kelpie-dst into the project, install it with '${manager.add.join(' ')} ./FILE.tgz', and commit it.`;
  if (!isWithin(path, root))
    return [`The workflow cannot install kelpie-dst from ${exact(given)}, which is outside the repository. ${remedy}`];
  if (isPacked && !existsSync(path))
    return [`The workflow cannot install kelpie-dst from ${exact(given)}, which does not exist. ${remedy}`];
  const what = isPacked && statSync(path).isDirectory() ? 'the directory' : 'the tarball';
  return isIgnored(path, root) ? [ignoredText(what, path)] : [];
}

function ofLockFile({ root, manager, installIn }: Repository): readonly string[] {
  const path = join(installIn, manager.lock);
  return existsSync(path) && isIgnored(path, root) ? [ignoredText('the lock file', path)] : [];
}

/** `init` keeps a workflow that exists, which may be older than the project's database. */
function ofServers(workflow: string, { binaries }: Job): readonly string[] {
  const text = existsSync(workflow) && statSync(workflow).isFile() ? readFileSync(workflow, 'utf8') : '';
  const lacking = binaries.filter(({ name, variable }) => !text.includes(name) && !text.includes(variable));
  return lacking.map((binary) => {
    const { command, assignment } = installationOf(binary);
    return `${shown(workflow)} does not install ${binary.name}. Delete it and run init again, or add a step that runs '${command}' and sets ${assignment}.`;
  });
}

export interface Written {
  readonly repository: Repository;
  readonly job: Job;
  /** The path of the workflow. */
  readonly workflow: string;
  readonly source: Source;
  readonly isInstalled: boolean;
}

/** A paragraph for each thing. */
export function missingText({ repository, job, workflow, source, isInstalled }: Written): string {
  const all = [...ofPackage(source, repository, isInstalled), ...ofLockFile(repository), ...ofServers(workflow, job)];
  return all.map((text) => `\n${text}\n`).join('');
}
