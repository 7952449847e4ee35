/** How storms divide their runs among the scenarios. One that is not listed has the weight 1. */

/**
 * For seeds that choose their scenario. Whole clusters get the most, since they find bugs that nobody has thought of. Most bugs show in the first
 * seeds of some scenario, so each gets some. A change gives many seeds another scenario.
 */
export const shares: ReadonlyMap<string, number> = new Map([
  ['kelpie-cluster', 40],
  ['generated-actors', 20],
  ['generated-faults', 14],
  ['snapshot-disks', 9],
  ['checkpoint-restore', 8],
  ['kv-state-atomicity', 6],
  ['agent-crud', 2],
  ['agent-loop', 2],
  ['memory-tiers', 3],
  ['lease-handover', 4],
  ['without-conflicts', 3],
  ['without-lease-check', 2],
  ['wal-recovery', 3],
  ['database-outages', 2],
  ['migration', 4],
  ['teleport', 2],
  ['reminders', 2],
]);

/** For `storm --all --runs N`. A stored storm can only be resumed with the weights that began it. */
export const weights: ReadonlyMap<string, number> = new Map([
  ['kelpie-cluster', 8],
  ['generated-actors', 20],
  ['generated-faults', 14],
  ['snapshot-disks', 9],
  ['checkpoint-restore', 8],
  ['kv-state-atomicity', 6],
  ['agent-crud', 2],
  ['agent-loop', 2],
  ['memory-tiers', 3],
  ['lease-handover', 4],
  ['without-conflicts', 3],
  ['without-lease-check', 2],
  ['wal-recovery', 3],
  ['database-outages', 2],
  ['migration', 4],
  ['teleport', 2],
  ['reminders', 2],
]);
