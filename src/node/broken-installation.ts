/** A broken installation says nothing about the system under test. So it ends a run without a verdict, as a missing server does. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { missingPackageText, PLUG_AND_PLAY_TEXT } from '../core/optional-package.js';
import { serverError } from '../core/real-servers.js';
import { abortRun, loading } from '../sim/guard/gate.js';
import { findRoot } from './call-sites.js';
import type { Places } from './loader/places.js';

/** Ends the current run even if its program catches the error. */
export function refuseInstallation(message: string): never {
  const error = serverError(message);
  abortRun(error);
  throw error;
}

function manifestPath(name: string, from: string): string | undefined {
  const candidates = createRequire(from).resolve.paths(`${name}/package.json`) ?? [];
  const found = candidates.map((directory) => join(directory, name, 'package.json')).find((path) => existsSync(path));
  return found === undefined ? undefined : realpathSync(found);
}

function dependenciesIn(manifest: string): readonly string[] {
  const { dependencies } = JSON.parse(readFileSync(manifest, 'utf8').trim()) as { readonly dependencies?: object };
  return Object.keys(dependencies ?? {});
}

function manifestAbove(path: string): string | undefined {
  const directory = dirname(path);
  if (directory === path) return undefined;
  const manifest = join(directory, 'package.json');
  return existsSync(manifest) ? manifest : manifestAbove(directory);
}

const failedImports = new WeakMap<object, { readonly specifier: string; readonly importer: string }>();

/** Marks the error for a module that was not found. @param importer its path on the simulated disk */
export function failedImport(error: Error, specifier: string, importer: string): Error {
  failedImports.set(error, { specifier, importer });
  return error;
}

/** Throws UsageError if a program cannot start for want of a declared dependency. An undeclared one is a bug of the program. */
export function refuseIfUninstalled(error: unknown, places: Places): void {
  const { specifier = '', importer = '' } = failedImports.get(error as object) ?? {};
  const [name = ''] = /^(?:@[^/]+\/)?[^/]+/.exec(specifier) ?? [];
  const real = places.real(importer);
  if (real === undefined) return;
  const isUninstalled = loading(() => {
    const manifest = manifestAbove(real);
    return manifest !== undefined && dependenciesIn(manifest).includes(name) && manifestPath(name, real) === undefined;
  });
  if (isUninstalled)
    refuseInstallation(`'${real}' needs the package '${name}', which is declared but not installed; install your packages again`);
}

/** Throws UsageError unless these dependencies of kelpie-dst are installed, with all of their own. */
export function checkInstalled(purpose: string, packages: readonly string[]): void {
  refusePlugAndPlay();
  const checked = new Set<string>();
  const check = (name: string, from: string): void => {
    const path = manifestPath(name, from) ?? refuseInstallation(missingPackageText(purpose, name));
    if (checked.has(path)) return;
    checked.add(path);
    for (const dependency of dependenciesIn(path)) check(dependency, path);
  };
  for (const name of packages) check(name, join(findRoot(), 'package.json'));
}

/** Yarn's Plug'n'Play keeps packages in archives, which the disk of a simulated host cannot show. */
export function refusePlugAndPlay(): void {
  if (process.versions['pnp'] === undefined) return;
  refuseInstallation(PLUG_AND_PLAY_TEXT);
}
