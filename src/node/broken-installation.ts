/** A broken installation says nothing about the system under test. So it ends a run without a verdict, as a missing server does. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { missingPackageText, PLUG_AND_PLAY_TEXT } from '../core/optional-package.js';
import { serverError } from '../core/real-servers.js';
import { abortRun } from '../sim/guard/gate.js';
import { findRoot } from './call-sites.js';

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

/** Throws UsageError unless these dependencies of kelpie-dst are installed, with all of their own. */
export function checkInstalled(purpose: string, packages: readonly string[]): void {
  refusePlugAndPlay();
  const checked = new Set<string>();
  const check = (name: string, from: string): void => {
    const path = manifestPath(name, from) ?? refuseInstallation(missingPackageText(purpose, name));
    if (checked.has(path)) return;
    checked.add(path);
    const { dependencies = {} } = JSON.parse(readFileSync(path, 'utf8')) as { readonly dependencies?: object };
    for (const dependency of Object.keys(dependencies)) check(dependency, path);
  };
  for (const name of packages) check(name, join(findRoot(), 'package.json'));
}

/** Yarn's Plug'n'Play keeps packages in archives, which the disk of a simulated host cannot show. */
export function refusePlugAndPlay(): void {
  if (process.versions['pnp'] === undefined) return;
  refuseInstallation(PLUG_AND_PLAY_TEXT);
}
