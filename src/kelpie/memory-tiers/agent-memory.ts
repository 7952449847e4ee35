/** The memory of an agent: three tiers in the agent's own key-value space. Their operations run one at a time. */
import type { Micros } from '../../core/ports.js';
import type { ActorKv } from '../actor/actor.js';
import { ArchivalMemory } from './archival-memory.js';
import { CoreMemory } from './core-memory.js';
import { WorkingMemory } from './working-memory.js';
import { Lane } from '../primitives/lane.js';

export class AgentMemory {
  readonly core: CoreMemory;
  readonly working: WorkingMemory;
  readonly archival: ArchivalMemory;

  /**
   * Make one for each invocation. Its changes commit with the invocation. @param now wall clock in microseconds, by which entries expire.
   * @param pageSize how many entries the next page of a scan takes; `max` by default.
   */
  constructor(kv: ActorKv, now: () => Micros, pageSize?: (max: number) => number) {
    // The tiers share a lane, because an operation on one may depend on what it read in another.
    const lane = new Lane();
    this.core = new CoreMemory(kv, lane);
    this.working = new WorkingMemory(kv, lane, now, pageSize);
    this.archival = new ArchivalMemory(kv, lane, now, pageSize);
  }
}
