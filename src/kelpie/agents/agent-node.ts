/** The agents of one node. Pass `actors` to the node as actor types, and the object itself as a service. */
import type { AgentEvent, MemoryEvent } from '../events/kelpie-events.js';
import type { Clock, Micros, Platform } from '../../core/ports.js';
import type { ActorType } from '../actor/actor.js';
import { batchSize } from '../buggify.js';
import type { Rpc } from '../calls/rpc.js';
import type { ClusterClock } from '../storage/cluster-clock.js';
import { Emitter } from '../emitter.js';
import type { NodeAccess, NodeService } from '../node-service.js';
import { AgentActor, type AgentHost } from './agent-actor.js';
import { type AgentOptions, agentOptions } from './agent-options.js';
import { AGENTS } from './agent-state.js';
import { directoryType } from './directory.js';
import { StepDriver } from './step-driver.js';

export class AgentNode implements NodeService, AgentHost {
  readonly name = 'agents';
  readonly clock: Clock;
  readonly keptMicros: Micros;
  readonly pageSize: (max: number) => number;
  readonly actors: readonly ActorType[];
  readonly #emitter: Emitter;
  readonly #driver: StepDriver;
  #access: NodeAccess | undefined;

  /** Errors: `invalid-argument` for an illegal option. */
  constructor(platform: Platform, changes: Partial<AgentOptions> = {}) {
    const options = agentOptions(changes);
    this.clock = platform.clock;
    this.keptMicros = options.keptMicros;
    const pageSize = (max: number): number => batchSize(platform, max, 'kv/short-page');
    this.pageSize = pageSize;
    this.#emitter = new Emitter(platform.tracer);
    this.#driver = new StepDriver(options);
    this.actors = [{ namespace: AGENTS, create: () => new AgentActor(this) }, directoryType(() => this.#access?.runtime)];
  }

  get clusterClock(): ClusterClock | undefined {
    return this.#access?.runtime.clusterClock;
  }

  listen(rpc: Rpc): void {
    this.#driver.listen(rpc);
  }

  start(access: NodeAccess): void {
    this.#access = access;
    access.runtime.clusterClock.measure(this.keptMicros);
    this.#driver.start(access);
  }

  drain(endMicros: Micros): Promise<void> {
    return this.#driver.drain(endMicros);
  }

  stop(): Promise<void> {
    return this.#driver.stop();
  }

  emit(event: AgentEvent | MemoryEvent): void {
    this.#emitter.emit(event);
  }

  wake(agent: string): void {
    this.#driver.wake(agent);
  }
}
