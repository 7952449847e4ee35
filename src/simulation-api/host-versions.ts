/** Reads how users name another version of a host, in the option `previous` and in the arguments of `restart`, and the option `rollouts`. */
import type { ProgramOptions } from '../core/environment.js';
import { type Ignored, ignoredField } from '../core/ignored-input.js';
import { ROLLOUT_KINDS, type RolloutKind } from '../core/rollout.js';
import { UsageError } from '../core/usage-error.js';
import { isObject } from '../core/values.js';
import { PROGRAM_OPTIONS } from './host-options.js';
import type { HostVersion } from './sim.js';

const PATH = /[\\/]|\.[cm]?[jt]sx?$/;

/** Undefined for anything else. Before 0.7.0, `previous` could be data of the user's own, such as the name of a neighbour. */
export function versionIn(given: unknown): HostVersion | undefined {
  if (typeof given === 'function' || (typeof given === 'string' && PATH.test(given))) return { program: given } as HostVersion;
  return isObject(given) && Object.keys(given).some((name) => name === 'program' || name in PROGRAM_OPTIONS) ? given : undefined;
}

export function unusableVersion(host: string, field: 'previous' | 'restart()'): Ignored {
  const text = `host '${host}': ${field} takes a path such as './other.js', a function, or options such as { env }, so its value has no effect`;
  return ignoredField(`host '${host}'`, field, text);
}

export function withoutVersions(host: string, field: 'previous' | 'restart()'): Ignored {
  const text = `host '${host}': the version in ${field} has no effect; only your own programs in a simulation or a workload can have one`;
  return ignoredField(`host '${host}'`, field, text);
}

export const nothingToRollOut = (owner: string, field: 'rollouts' | 'sim.rollOut()', option: string): Ignored =>
  ignoredField(owner, field, `${owner}: ${field} has no effect without a previous version; name one with ${option}`);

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

/** Throws UsageError. Call it only if something has a previous version: otherwise the option may be data of the user's own. */
export function rolloutKindsIn(owner: string, rollouts: unknown = ROLLOUT_KINDS): readonly RolloutKind[] {
  if (Array.isArray(rollouts) && rollouts.every((given) => ROLLOUT_KINDS.some((kind) => kind === given)))
    return ROLLOUT_KINDS.filter((kind) => rollouts.includes(kind));
  throw new UsageError(`${owner}: rollouts must be an array with some of '${ROLLOUT_KINDS.join("', '")}', not ${JSON.stringify(rollouts)}`);
}
