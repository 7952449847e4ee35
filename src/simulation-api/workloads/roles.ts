/** The nodes and hosts that the options of a workload name. Only a run shows which exist. */
import { allowsEffect, effectLimitsOf } from '../../core/effect-limits.js';
import type { HostHandle } from '../../core/hosts.js';
import { UsageError } from '../../core/usage-error.js';
import { absenceControlOf } from '../../sim/hosts/hosts.js';
import type { Running } from '../simulation.js';
import type { WorkloadOptions } from './workload-types.js';

type HostOption = 'workers' | 'lateJoins' | 'restarts';

export interface Roles extends Readonly<Record<HostOption, readonly HostHandle<unknown>[]>> {
  /** The nodes that take updates. */
  readonly writable: readonly string[];
}

/** Throws UsageError for a name that the run does not have. */
export function rolesOf(owner: string, options: WorkloadOptions, nodes: readonly string[], { started }: Running): Roles {
  const readOnly = options.readOnlyNodes ?? [];
  const unknown = readOnly.find((node) => !nodes.includes(node));
  if (unknown !== undefined) throw new UsageError(`${owner}: readOnlyNodes names '${unknown}', and the nodes are ${nodes.join(', ')}`);
  const writable = nodes.filter((node) => !readOnly.includes(node));
  if (writable.length === 0) throw new UsageError(`${owner}: readOnlyNodes names every node; leave out one that takes updates`);
  const hostsOf = (option: HostOption): readonly HostHandle<unknown>[] => {
    const given = options[option] ?? false;
    return [...new Set(given === true ? nodes : given || [])].map((name) => {
      const host = started.get(name);
      if (host !== undefined) return host.handle;
      throw new UsageError(
        `${owner}: ${option} needs a host '${name}'; list some of those that were started: ${[...started.keys()].join(', ')}`,
      );
    });
  };
  const workers = hostsOf('workers');
  const idle = workers.find((worker) => writable.every((node) => workers.some((other) => other !== worker && other.name === node)));
  if (idle !== undefined)
    throw new UsageError(
      `${owner}: no node can take an update while only the worker '${idle.name}' runs; add a node that is no worker, or take it out of 'workers'`,
    );
  const wanted = hostsOf('restarts');
  // The run that finds the hosts has no limits in its case, and it is the one that refuses bad input.
  const limits = effectLimitsOf(owner, options);
  const restarts = wanted.filter((host) => absenceControlOf(host).mayShutDown && allowsEffect(limits, 'shutdown', [host.name]));
  const spared = wanted.find((host) => !restarts.includes(host));
  if (spared !== undefined && (options.restarts !== true || restarts.length === 0))
    throw new UsageError(
      `${owner}: restarts must shut down '${spared.name}', and withoutEffects or onlyEffects leaves out 'shutdown' for it; allow that effect, or change restarts`,
    );
  return { writable, workers, lateJoins: hostsOf('lateJoins'), restarts };
}
