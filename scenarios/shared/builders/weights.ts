/** How storms divide their runs among the scenarios. One that is not listed has the weight 1. */

/**
 * For seeds that choose their scenario. The weights add up to about 500, so each stands for two seeds of 1000. A scenario whose known bugs and
 * mutants `composed` also finds is not listed: see `npm run mutants -- --tables`. A known bug sets the least share of the scenario that finds
 * it. Measure such rates only on seeds below 10,000,000, because `npm run generate -- bugs` uses later ones. A change gives many seeds another
 * scenario.
 */
export const shares: ReadonlyMap<string, number> = new Map([
  // As the first, and with this share, it has seed 42 of the README.
  ['kelpie-cluster', 22],
  ['composed', 101],
  // Only these go beyond the limits of actors and agents.
  ['generated-actors', 14],
  ['generated-faults', 4],
  ['generated-agents', 4],
  ['kelpie-node', 2],
  // Drills. Every seed has all their steps.
  ['repeated-calls', 2],
  ['lost-members', 3],
  ['kept-times', 2],
  ['damaged-records', 2],
  ['full-store', 2],
  ['wrong-deployments', 2],
  ['reached-limits', 2],
  ['cyclic-hooks', 2],
  ['unreliable-peers', 4],
  ['uncertain-commits', 5],
  ['quiet-cluster', 3],
  ['fatal-calls', 3],
  ['malformed-messages', 3],
  ['mistaken-code', 3],
  ['repeated-messages', 3],
  // `lasting-overload`
  ['steady-load', 3],
  // Short runs, with which `recovery-completeness` and `lease-validity-if-active` judge a tenth of all runs.
  ['wal-recovery', 50],
  ['stuck-commits', 8],
  // `wal-endless-cleanup`
  ['wal-model', 8],
  // `racy-register`
  ['registry-capacity', 15],
  // `default-state-on-read-error`
  ['agent-durability', 8],
  // `checkpoint-split`
  ['torn-checkpoints', 25],
  // `late-after-outage`, `blamed-for-outage`
  ['database-outages', 20],
  // `racy-heartbeat`
  ['false-suspicions', 10],
  // `reminder-after-end`
  ['slow-reminders', 7],
  // `revived-after-cancel`
  ['reminders', 5],
  // `unknown-commit-as-failure`
  ['failing-commits', 4],
  // `list-beside-write`
  ['phantom-list', 5],
  // `migration-no-abort`
  ['failing-links', 4],
  ['migration', 5],
  // `sandbox-check-then-act`
  ['sandbox-pools', 7],
  // `snapshot-weak-checksum`
  ['damaged-snapshots', 10],
  // `expired-entries-capacity`
  ['memory-tiers', 8],
  // `shutdown-signal-missed`
  ['membership-churn', 3],
  // `racy-claim`
  ['single-activation-race', 5],
  // `silent-departure`
  ['ordinary-days', 2],
  // Short runs, each with a known bug or a rare coverage goal of its own.
  ['checkpoint-restore', 10],
  ['snapshot-disks', 5],
  ['kv-state-atomicity', 11],
  ['slow-calls', 6],
  ['backpressure', 4],
  ['forwarding', 5],
  ['placement', 3],
  ['idle-deactivation', 4],
  ['zombie-owner', 3],
  ['aimed-crashes', 2],
  ['agent-calls', 3],
  ['replaced-nodes', 3],
  ['teleport', 3],
  ['wrong-clocks', 3],
  ['agent-idempotency', 2],
  ['without-lease-check', 3],
  ['without-fence', 5],
  ['without-conflicts', 6],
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
