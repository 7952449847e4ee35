/** A checkout of the previous version that lacks its own `node_modules` finds those of the current one, in a directory above it. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loading } from '../../sim/guard/gate.js';
import type { EntryFile } from './entry-file.js';
import { installedAt } from './project-folder.js';

/** By both projects. The simulations of a thread bound it. */
const known = new Map<string, readonly string[]>();

function dependenciesOf(root: string): Readonly<Record<string, unknown>> {
  try {
    const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8').trim()) as Record<string, object | undefined>;
    return { ...manifest['devDependencies'], ...manifest['optionalDependencies'], ...manifest['dependencies'] };
  } catch {
    // The loader reports a manifest that matters.
    return {};
  }
}

/** See `EntryProgram.sharedPackages`. */
export function sharedPackages(previous: EntryFile, current: EntryFile): readonly string[] {
  const before = previous.project.places.root;
  const now = current.project.places.root;
  const find = (): readonly string[] => {
    const declared = dependenciesOf(now);
    const isShared = (name: string): boolean =>
      installedAt(name, before) !== undefined && installedAt(name, before) === installedAt(name, now);
    return Object.entries(dependenciesOf(before))
      .filter(([name, range]) => name !== 'kelpie-dst' && name in declared && declared[name] !== range && isShared(name))
      .map(([name]) => name);
  };
  const key = `${before}\n${now}`;
  const found = known.get(key) ?? loading(find);
  known.set(key, found);
  return found;
}
