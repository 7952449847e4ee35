/** The memory of an agent: three tiers in the agent's own key-value space. Their operations run one at a time. */
import type { Micros } from '../../core/ports.js';
import type { ActorKv } from '../actor/actor.js';
import { ArchivalMemory } from './archival-memory.js';
import { CoreMemory } from './core-memory.js';
import { correctMemoryParts, type MemoryParts } from './memory-parts.js';
import { WorkingMemory } from './working-memory.js';

export class AgentMemory {
  readonly core: CoreMemory;
  readonly working: WorkingMemory;
  readonly archival: ArchivalMemory;

  /**
   * Make one for each invocation. Its changes commit with the invocation. @param now wall clock in microseconds, by which entries expire.
   */
  constructor(kv: ActorKv, now: () => Micros, parts: MemoryParts = correctMemoryParts) {
    // The tiers share a lane, because an operation on one may depend on what it read in another.
    const lane = parts.lane();
    this.core = new CoreMemory(kv, lane);
    this.working = new WorkingMemory(kv, lane, parts, now);
    this.archival = new ArchivalMemory(kv, lane, now, parts.pageSize);
  }
}
