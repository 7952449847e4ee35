/**
 * How `storm --all --runs N` is spread. Most bugs show in the first seeds of some scenario, so each gets some runs. The others go where the bugs
 * are found that need most seeds, according to `docs/reports/detection.md`. `npm run bugs:gate` checks that 1000 runs find every known bug.
 */
export const weights: ReadonlyMap<string, number> = new Map([
  // Everything at once, for bugs that nobody has thought of.
  ['kelpie-cluster', 8],
  ['generated-actors', 20],
  ['generated-faults', 14],
  // `snapshot-weak-checksum`
  ['snapshot-disks', 9],
  // `checkpoint-split`, `checkpoint-sequence-first`
  ['checkpoint-restore', 8],
  // `claim-leak`, `default-state-on-read-error`
  ['kv-state-atomicity', 6],
  ['agent-crud', 2],
  ['agent-loop', 2],
  // `expired-entries-capacity`
  ['memory-tiers', 3],
  // `lost-update`, `no-fencing`, `wall-clock-lease`
  ['lease-handover', 4],
  ['without-conflicts', 3],
  ['without-lease-check', 2],
  // `wal-no-replay`, `wal-partial-replay`, `wal-no-fsync`
  ['wal-recovery', 3],
  // `blamed-for-outage`
  ['database-outages', 2],
  // `migration-no-abort`
  ['migration', 4],
  ['teleport', 2],
  // `reminder-after-end`
  ['reminders', 2],
]);
