/** The known bugs of sandboxes. */
import type { KelpieBug } from './bug.js';

export const sandboxBugs: readonly KelpieBug[] = [
  /** Whoever starts a sandbox looks at its state before the host answers, and not again afterwards. */
  {
    id: 'sandbox-check-then-act',
    summary: 'A sandbox that was ended while it started runs all the same',
    spec: { module: 'KelpieSandbox', config: 'CheckThenAct' },
    violates: 'sandbox-state-consistency',
    scenarios: ['sandbox-pools'],
    edits: [
      { file: 'sandboxes/sandbox-slot.ts', original: '!from.includes(before)', replacement: "to !== 'running' && !from.includes(before)" },
    ],
  },
  /** Snapshots are compared by the first four bits of their digest, which miss one damage in sixteen. */
  {
    id: 'snapshot-weak-checksum',
    summary: 'Damaged snapshots pass a checksum that is too short',
    violates: 'durable-on-success',
    scenarios: ['damaged-snapshots', 'snapshot-disks'],
    edits: [
      {
        file: 'sandboxes/snapshot.ts',
        original: 'sha256Of(bytes).toHex() === digest',
        replacement: 'sha256Of(bytes).toHex()[0] === digest[0]',
      },
    ],
  },
  /** A node that gives an actor away leaves its sandbox running, beside the one on the next node. */
  {
    id: 'teleport-twice',
    summary: 'The sandbox on the source of a teleport goes on beside the one on the target',
    violates: 'sandboxes-end-with-their-actor',
    scenarios: ['teleport'],
    edits: [
      {
        file: 'sandboxes/sandbox-pool.ts',
        original: 'Promise<void> {\n    return this.release(actor);',
        replacement: 'Promise<void> { return Promise.resolve();',
      },
    ],
  },
];
