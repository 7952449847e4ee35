/** How storms divide their runs among the scenarios. One that is not listed has the weight 1. */

/**
 * For seeds that choose their scenario. The first group has its shares from `npm run mutants -- --tables`: by the mutants that a scenario kills and
 * the branches that only it reaches, for its time. A known bug sets the least share of the scenario that finds it, which is enough for about five
 * runs in 1000. Measure such rates only on seeds below 10,000,000, because `npm run generate -- bugs` uses later ones. A change gives many seeds
 * another scenario.
 */
export const shares: ReadonlyMap<string, number> = new Map([
  // As the first, and with a twentieth of the seeds, it has seed 42 of the README.
  ['kelpie-cluster', 9],
  ['generated-actors', 10],
  ['generated-faults', 5],
  ['generated-agents', 4],
  ['ledger', 3],
  ['kv-state-atomicity', 2],
  ['mixed-nodes', 2],
  ['ordinary-days', 2],
  ['lost-members', 2],
  ['lost-minority', 2],
  ['repeated-calls', 2],
  ['uncertain-commits', 2],
  ['unreliable-peers', 2],
  // A run takes about ten times as long as others.
  ['kelpie-node', 2],
  // Short runs, with which `recovery-completeness` and `lease-validity-if-active` judge a tenth of all runs.
  ['wal-recovery', 32],
  ['stuck-commits', 12],
  // `wal-endless-cleanup`
  ['wal-model', 5],
  // `racy-register`
  ['registry-capacity', 7],
  // `default-state-on-read-error`
  ['agent-durability', 7],
  // `checkpoint-split`
  ['torn-checkpoints', 5],
  // `late-after-outage`, `blamed-for-outage`
  ['database-outages', 5],
  // `racy-heartbeat`
  ['false-suspicions', 5],
  // `reminder-after-end`
  ['slow-reminders', 3],
  // `revived-after-cancel`
  ['reminders', 2],
  // `unknown-commit-as-failure`
  ['failing-commits', 2],
  // `migration-no-abort`
  ['failing-links', 3],
  ['migration', 2],
  // `sandbox-check-then-act`
  ['sandbox-pools', 3],
  // `snapshot-weak-checksum`
  ['damaged-snapshots', 2],
  // `expired-entries-capacity`
  ['memory-tiers', 3],
  // `shutdown-signal-missed`
  ['membership-churn', 2],
  // `racy-claim`
  ['single-activation-race', 2],
  // Short runs with rare coverage goals.
  ['checkpoint-restore', 5],
  ['snapshot-disks', 5],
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
