/** The replaceable parts of agents, of their memory and of the journal. */
import type { Micros } from '../../core/ports.js';
import { type CheckpointParts, correctCheckpointParts } from '../wal/checkpoint.js';
import type { ClusterClock } from '../storage/cluster-clock.js';
import { correctMemoryParts, type MemoryParts } from '../memory-tiers/memory-parts.js';
import { correctWalParts, type WalParts } from '../wal/wal.js';
import { EpochIdempotencyLog, type IdempotencyLog } from './idempotency.js';
import { type AgentOperations, agentOperations } from './operations.js';

export interface AgentParts {
  readonly agentOperations: AgentOperations;
  /** Called for each activation of an agent. The clock is undefined until the node serves. */
  readonly idempotency: (clock: () => ClusterClock | undefined, keptMicros: Micros, pageSize?: (max: number) => number) => IdempotencyLog;
  readonly memory: MemoryParts;
  readonly wal: WalParts;
  readonly checkpoint: CheckpointParts;
}

export const agentParts: AgentParts = {
  agentOperations,
  idempotency: (clock, keptMicros, pageSize) => new EpochIdempotencyLog(clock, keptMicros, pageSize),
  memory: correctMemoryParts,
  wal: correctWalParts,
  checkpoint: correctCheckpointParts,
};
