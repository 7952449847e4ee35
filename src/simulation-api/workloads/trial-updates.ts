/** Locks, rate limits and ids have no read. A node's view is whether an update has worked there. */
import type { Caller } from './guarantee.js';
import type { WorkloadOptions } from './workload-types.js';

export const takesUpdates = ({ readOnlyNodes = [] }: WorkloadOptions, node: string): boolean => !readOnlyNodes.includes(node);

/** @param update resolves to undefined without a result, which spoils the round only if every node must work */
export const trialUpdate =
  (options: WorkloadOptions, update: (caller: Caller) => Promise<boolean | undefined>) =>
  async (caller: Caller): Promise<boolean | undefined> =>
    takesUpdates(options, caller.node) && ((await update(caller)) ?? (options.everyNode === false ? false : undefined));

/** A node at which the update should have worked, and has not. */
export function failingNode(options: WorkloadOptions, views: ReadonlyMap<string, boolean>): string | undefined {
  if (options.everyNode === false && [...views.values()].includes(true)) return undefined;
  return [...views].find(([node, hasWorked]) => !hasWorked && takesUpdates(options, node))?.[0];
}
