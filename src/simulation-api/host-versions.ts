/** Reads how users name another version of a host, in the option `previous` and in the arguments of `restart`, and the option `rollouts`. */
import type { ProgramOptions } from '../core/environment.js';
import { ROLLOUT_KINDS, type RolloutKind } from '../core/rollout.js';
import { UsageError } from '../core/usage-error.js';
import { isObject } from '../core/values.js';
import { PROGRAM_OPTIONS } from './host-options.js';
import type { HostVersion } from './sim.js';

const PATH = /[\\/]|\.[cm]?[jt]sx?$/;

/** Undefined for anything that names no version. */
export function versionIn(given: unknown): HostVersion | undefined {
  if (typeof given === 'function' || (typeof given === 'string' && PATH.test(given))) return { program: given } as HostVersion;
  return isObject(given) && Object.keys(given).some((name) => name === 'program' || name in PROGRAM_OPTIONS) ? given : undefined;
}

export const unusableVersion = (host: string, field: 'previous' | 'restart()'): string =>
  `host '${host}': ${field} takes a path such as './other.js', a function, or options such as { env }`;

export const withoutVersions = (host: string, field: 'previous' | 'restart()'): string =>
  `host '${host}' cannot have the version in ${field}; only your own programs in a simulation or a workload can have one`;

export const nothingToRollOut = (owner: string, field: 'rollouts' | 'sim.rollOut()', option: string): string =>
  `${owner}: ${field} needs a previous version; name one with ${option}`;

/** Tables are merged by their keys, and other options are replaced. */
export function withChanges<Options extends ProgramOptions>(options: Options, changes: ProgramOptions): Options {
  const tables = (['env', 'files', 'modules', 'ports'] as const).filter((name) => changes[name] !== undefined);
  return { ...options, ...changes, ...Object.fromEntries(tables.map((name) => [name, { ...options[name], ...changes[name] }])) };
}

/** For the trace, so it has no directory of this machine and no value of a variable. */
export function versionName({ program, ...changes }: HostVersion): string {
  const changed = Object.keys(changes).join(' and ');
  if (program === undefined) return `other ${changed}`;
  const name = typeof program === 'string' ? program.replace(/^(?:file:|[a-z]:)?[\\/](?:.*[\\/])?/i, '') : 'another function';
  return changed === '' ? name : `${name} and other ${changed}`;
}

/** Throws UsageError. */
export function rolloutKindsIn(owner: string, rollouts: unknown = ROLLOUT_KINDS): readonly RolloutKind[] {
  if (Array.isArray(rollouts) && rollouts.every((given) => ROLLOUT_KINDS.some((kind) => kind === given)))
    return ROLLOUT_KINDS.filter((kind) => rollouts.includes(kind));
  throw new UsageError(`${owner}: rollouts must be an array with some of '${ROLLOUT_KINDS.join("', '")}', not ${JSON.stringify(rollouts)}`);
}
