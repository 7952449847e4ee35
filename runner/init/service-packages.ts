/** The packages that a service may load. A framework or a package of the workspace often brings the database driver. */
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { installedAt, projectFolder } from '../../src/node/loader/project-folder.js';

export interface Manifest {
  readonly scripts?: Readonly<Record<string, unknown>>;
  readonly bin?: string | Readonly<Record<string, unknown>>;
  readonly dependencies?: object;
  readonly devDependencies?: object;
  readonly optionalDependencies?: object;
  readonly peerDependencies?: object;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
}

/** It depends on a Redis client for its own queue. */
const THIS_PACKAGE = 'kelpie-dst';
/** Command-line tools that bring a driver for each database that they support. */
const WITH_EVERY_DRIVER: ReadonlySet<string> = new Set(['prisma', 'drizzle-kit']);

export function manifestIn(directory: string): Manifest {
  try {
    return { ...(JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8').trim()) as Manifest) };
  } catch {
    // A draft can do without one package.
    return {};
  }
}

/** An ORM lists every driver that it supports as an optional peer, so those do not count. */
function neededBy({ dependencies, optionalDependencies, peerDependencies, peerDependenciesMeta }: Manifest): readonly string[] {
  const peers = Object.keys({ ...peerDependencies }).filter((name) => peerDependenciesMeta?.[name]?.optional !== true);
  return [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers].filter((name) => name !== THIS_PACKAGE);
}

/** What the project and the entry's package list, and all that those need. Development tools are followed only if the entry names them. */
export function servicePackages(project: string, entry?: string): ReadonlySet<string> {
  const source = entry === undefined ? '' : readFileSync(entry, 'utf8');
  const tools = Object.keys({ ...manifestIn(project).devDependencies });
  const imported = tools.filter((name) => source.includes(`'${name}`) || source.includes(`"${name}`));
  const names = new Set(tools);
  const directories = new Set([
    project,
    entry === undefined ? undefined : projectFolder(dirname(realpathSync(entry))),
    ...imported.map((name) => installedAt(name, project)),
  ]);
  for (const directory of directories) {
    if (directory === undefined) continue;
    for (const name of neededBy(manifestIn(directory))) {
      names.add(name);
      if (!WITH_EVERY_DRIVER.has(name)) directories.add(installedAt(name, directory));
    }
  }
  return names;
}
