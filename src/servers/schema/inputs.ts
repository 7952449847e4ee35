/**
 * What a schema program has read. The list names files and never their content, and the key of the prepared data is a digest of that content.
 * A module is named by the import that led to it. So an install changes the key only if it changes code that the program runs, wherever that lies.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import type { Lookup } from '../../node/loader/project-files.js';
import { type Manner, Resolution } from '../../node/loader/resolution.js';
import { noteInput } from '../../node/real-inputs.js';

/** `from` is the position of an earlier input. A path without it is relative to the project. */
export type Input =
  { readonly path: string; readonly from?: number } | { readonly specifier: string; readonly from: number; readonly manner: Manner };

/** With real paths. */
export interface Reads {
  /** In the order in which they happened. */
  readonly lookups: readonly Lookup[];
  /** Files, listed directories, and what was looked for in vain. */
  readonly paths: readonly string[];
}

const PACKAGE = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
/** Every install changes the list of packages, and every run the caches beside them. */
const VOLATILE = /[\\/]node_modules(?:$|[\\/]\.(?!pnpm[\\/]|prisma))/;

/** Of the content of a file, or the names in a directory. Empty if there is nothing to read. */
export function digestOf(path: string): string {
  try {
    const content = statSync(path).isDirectory() ? readdirSync(path).sort().join('/') : readFileSync(path);
    return createHash('sha256').update(content).digest('hex');
  } catch {
    return '';
  }
}

const slashed = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/');

export function inputsOf({ lookups, paths }: Reads, project: string): readonly Input[] {
  const inputs: Input[] = [];
  const positions = new Map<string, number>();
  /** A module of each package, from which its other files are found. */
  const anchors = new Map<string | undefined, { readonly position: number; readonly directory: string }>();

  const add = (input: Input, real: string | undefined): number => {
    const position = inputs.push(input) - 1;
    if (real !== undefined && !positions.has(real)) positions.set(real, position);
    return position;
  };
  const positionOf = (real: string): number => {
    const anchor = anchors.get(PACKAGE.exec(real)?.[0]);
    const input =
      anchor === undefined ? { path: slashed(project, real) } : { path: slashed(anchor.directory, real), from: anchor.position };
    return positions.get(real) ?? add(input, real);
  };

  for (const { specifier, from, manner, found } of lookups) {
    const importer = positionOf(from);
    const portable = isAbsolute(specifier) ? `./${slashed(dirname(from), specifier)}` : specifier;
    const position = add({ specifier: portable, from: importer, manner }, found);
    const owner = PACKAGE.exec(found ?? '')?.[0];
    if (found !== undefined && owner !== undefined && !anchors.has(owner)) anchors.set(owner, { position, directory: dirname(found) });
  }
  for (const path of paths) if (!VOLATILE.test(path)) positionOf(path);
  return inputs;
}

/** Reads real files. @param known a digest of what the result depends on besides them */
export function keyOfInputs(known: string, inputs: readonly Input[], project: string): string {
  const resolution = new Resolution();
  const reals: (string | undefined)[] = [];
  const realOf = (input: Input): string | undefined => {
    if (input.from === undefined) return 'path' in input ? resolve(project, input.path) : undefined;
    const from = reals[input.from];
    if (from === undefined) return undefined;
    return 'path' in input ? resolve(dirname(from), input.path) : resolution.find(input.specifier, from, input.manner);
  };
  for (const input of inputs) reals.push(realOf(input));
  for (const real of reals) if (real !== undefined) noteInput(real);
  const digests = new Map([...new Set(reals)].map((real) => [real, real === undefined ? '' : digestOf(real)]));
  const contents = reals.map((real) => digests.get(real));
  return createHash('sha256')
    .update(JSON.stringify([known, inputs, contents]))
    .digest('hex');
}
