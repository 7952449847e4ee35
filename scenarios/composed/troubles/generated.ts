/** The troubles that the simulator carries out: generated faults, and rollouts. */
import type { NodeId } from '../../../src/core/ports.js';
import { drawRollout } from '../../../src/core/rollout.js';
import { serverIds } from '../../../src/core/scenario.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf } from '../../../src/kelpie/events/kelpie-events.js';
import { seen } from '../../shared/builders/coverage-goals.js';
import type { TroublePart } from '../parts.js';

export const randomFaults: TroublePart = { name: 'random faults', share: 6, faultFactor: 1, watch: () => seen('fault') };

const inEveryRound = (name: string, mainFaults: Readonly<Record<string, number>>): TroublePart => ({
  name,
  share: 2,
  mainFaults,
  watch: () => seen('fault', ({ fault }) => Object.hasOwn(mainFaults, fault)),
});

export const failingCommits = inEveryRound('failing commits', {
  'database/conflict': 2,
  'database/commit-unknown-applied': 2,
  'database/commit-unknown-lost': 1,
  'database/commit-after-timeout': 1,
});

export const partitions = inEveryRound('partitions', { 'network/partition': 1, 'network/isolate': 1, 'cluster/lease-expiry-in-pause': 1 });

export const stragglers: TroublePart = {
  name: 'stragglers',
  share: 3,
  mainFaults: { 'network/stragglers': 1 },
  watch: () => seen('fault', ({ fault }) => fault === 'network/late-message' || fault === 'database/late-commit'),
};

/** Each ends with the current version on all nodes. Older code refuses a newer state, and the only newer node might be lost. */
export const rollouts: TroublePart = {
  name: 'rollouts',
  share: 2,
  drawRollout(random, workload, chaosMicros) {
    const { operations } = workload;
    const workMicros = Math.max(chaosMicros, ...operations.map(({ atMicros }) => atMicros));
    const rollout = drawRollout(random, { kinds: ['all-at-once', 'node-by-node', 'rollback'], hosts: serverIds(workload), workMicros });
    const times = { atMicros: random.fork('start').int(workMicros), gapMicros: random.fork('pause').int(chaosMicros >> 2) };
    return rollout && { ...rollout, ...times, ...(rollout.kind === 'rollback' && { isRepeated: true }) };
  },
  watch() {
    const versions = new Map<NodeId, string | undefined>();
    const changesVersion = (event: TraceEvent): boolean => {
      const body = bodyOf(event);
      const version = body.type === 'boot' ? body.version : undefined;
      const before = versions.get(event.node) ?? version;
      versions.set(event.node, version);
      return before !== version;
    };
    return Object.assign(changesVersion, { eventTypes: ['boot'] });
  },
};
