/** A package with a native binary sees the real platform, and so do the packages that it calls, such as node-gyp-build. All other code sees Linux. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { framesBelow, loading } from '../../sim/guard/gate.js';
import { FRAMES_DEEP, isOfProgram } from '../call-sites.js';
import { isAddonOf, isAllowedAddon, withoutPlatform } from '../loader/addons.js';
import type { Package, Project } from '../loader/project.js';
import { isPackaged } from '../loader/resolution.js';
import { LINUX, type PlatformFacts, REAL } from './platform-facts.js';

/** What node-gyp, prebuildify, node-pre-gyp and napi-rs need in a package. */
const BUILD_FILES = ['binding.gyp', 'prebuilds'];
const BUILD_FIELDS = ['gypfile', 'binary', 'napi'];

function looksNative({ folder, name }: Package): boolean {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8').trim()) as { readonly optionalDependencies?: object };
  return (
    BUILD_FIELDS.some((field) => Boolean(Reflect.get(manifest, field))) ||
    BUILD_FILES.some((file) => existsSync(join(folder, file))) ||
    Object.keys(manifest.optionalDependencies ?? {}).some((other) => withoutPlatform(other) !== other && isAddonOf(other, name))
  );
}

/** By the directory of a package. The code of a thread bounds it. */
const nativePackages = new Map<string, boolean>();

function isNative(owner: Package): boolean {
  const known = nativePackages.get(owner.folder) ?? looksNative(owner);
  nativePackages.set(owner.folder, known);
  return known;
}

/** @param addons the host's option */
export function factsForCaller(project: Project, addons: readonly string[]): PlatformFacts {
  const frames = framesBelow(factsForCaller, FRAMES_DEEP).filter((frame) => !frame.isAsync() && isOfProgram(frame));
  return loading(() => {
    for (const file of frames.map((frame) => frame.getFileName() ?? '')) {
      const owner = project.packageOf(project.places.seen(file));
      if (owner !== undefined && (isAllowedAddon(owner.name, addons) || isNative(owner))) return REAL;
      // A native package may call the user's code back.
      if (!isPackaged(file)) break;
    }
    return LINUX;
  });
}
