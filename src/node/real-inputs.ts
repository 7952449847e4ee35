/** The real files and environment variables that the runs of this thread have depended on, for `--resume`. */
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { notePrivateValues } from './ignored-files.js';

/** Programs may look for any number of files that do not exist. */
const ABSENT_MAX = 10_000;

export interface RealInputs {
  /** Files, listed directories, and what was looked for in vain. */
  readonly paths: readonly string[];
  readonly variables: readonly string[];
}

const paths = new Set<string>();
const variables = new Set<string>();
let untaken: { paths: string[]; variables: string[] } = { paths: [], variables: [] };
let absent = 0;

export function noteInput(path: string): void {
  if (!paths.has(path)) untaken.paths.push(path);
  paths.add(path);
}

/** For the first argument of a function of `fs`, outside the guard. */
export function noteGivenPath(given: unknown): void {
  const path = given instanceof URL && given.protocol === 'file:' ? fileURLToPath(given) : given;
  if (typeof path !== 'string') return;
  noteInput(resolve(path));
  notePrivateValues(resolve(path));
}

export function noteAbsentInput(path: string): void {
  if (!paths.has(path) && ++absent <= ABSENT_MAX) noteInput(path);
}

/** A program has read this variable. It counts if the value may be that of the command, as with `env: { ...process.env }`. */
export function noteVariable(name: string, value: string | undefined): void {
  if (variables.has(name) || value !== process.env[name]) return;
  variables.add(name);
  untaken.variables.push(name);
}

/** Those since the last call. */
export function takeInputs(): RealInputs {
  const taken = untaken;
  untaken = { paths: [], variables: [] };
  return taken;
}

/** Takes over what another thread has taken. */
export function adoptInputs(inputs: RealInputs): void {
  for (const path of inputs.paths) noteInput(path);
  for (const name of inputs.variables) noteVariable(name, process.env[name]);
}
