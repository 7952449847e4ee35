/** Removes what deleted agents leave: their sandboxes at once, and their idempotency keys after `keptMicros`. */
import { KelpieError } from '../values/errors.js';
import { clearReplaced, clearRetired, readReplaced, readRetired, type RetiredAgent, stampRetired } from './agent-index.js';
import type { AgentOptions } from './agent-options.js';
import { agentRef } from './agent-state.js';
import type { DriverCalls } from './driver-calls.js';
import { ProgressWatch } from './progress-watch.js';
import { sandboxOf } from './step-performer.js';
import type { NodeAccess } from '../node-service.js';

export class DeletedAgents {
  readonly #options: AgentOptions;
  readonly #calls: DriverCalls;
  readonly #isDraining: () => boolean;
  readonly #watch = new ProgressWatch();
  #retiredAfter: string | null = null;
  #replacedAfter: string | null = null;
  #isSweeping = false;

  constructor(options: AgentOptions, calls: DriverCalls, isDraining: () => boolean) {
    this.#options = options;
    this.#calls = calls;
    this.#isDraining = isDraining;
  }

  get watched(): number {
    return this.#watch.size;
  }

  /**
   * Works on the next page of each index, unless the last call is still at work. That can take as long as a failover, since it calls actors
   * whose node may be dead, so other work must not wait for it.
   */
  async sweep(access: NodeAccess): Promise<void> {
    if (this.#isSweeping) return;
    this.#isSweeping = true;
    try {
      await this.#sweepPages(access);
    } catch (error) {
      if (!(error instanceof KelpieError)) throw error;
      access.runtime.emitter.workFailed('agent-sweep', error);
    } finally {
      this.#isSweeping = false;
    }
  }

  async #sweepPages(access: NodeAccess): Promise<void> {
    const { runtime } = access;
    const { sweepPage } = this.#options;
    const [retired, replaced] = await Promise.all([
      readRetired(runtime, this.#retiredAfter, sweepPage),
      readReplaced(runtime, this.#replacedAfter, sweepPage),
    ]);
    for (const entry of retired.entries) await this.#attempt(access, entry.agent, () => this.#forget(access, entry));
    this.#retiredAfter = retired.after;
    if (retired.after === null) this.#watch.endRound();
    for (const { agent, incarnation } of replaced.entries) {
      await this.#attempt(access, agent, async () => {
        runtime.emitter.emit({ type: 'sweep.replaced', actor: agentRef(agent).key, incarnation });
        await this.#deleteSandbox(access, agent, incarnation);
        await clearReplaced(runtime, agent, incarnation);
      });
    }
    this.#replacedAfter = replaced.after;
  }

  /** One agent that fails must not hold up those after it. The next round tries it again. */
  async #attempt({ runtime }: NodeAccess, agent: string, work: () => Promise<void>): Promise<void> {
    if (this.#isDraining()) return;
    try {
      await work();
    } catch (error) {
      if (!(error instanceof KelpieError) || error.code === 'store-unavailable') throw error;
      runtime.emitter.workFailed('agent-sweep', error, agentRef(agent).key);
    }
  }

  async #forget(access: NodeAccess, { agent, incarnation, stamp }: RetiredAgent): Promise<void> {
    if (incarnation instanceof KelpieError) throw incarnation;
    const { runtime } = access;
    const { clusterClock, emitter, platform } = runtime;
    if (incarnation !== '') emitter.emit({ type: 'sweep.retired', actor: agentRef(agent).key, incarnation });
    // This node's own clock is the more exact one, and that of the cluster outlasts restarts.
    const watchedMicros = this.#watch.unchangedMicros(agent, incarnation, platform.clock.monotonicMicros());
    const isOver = Math.max(watchedMicros ?? 0, stamp === undefined ? 0 : clusterClock.since(stamp)) >= this.#options.keptMicros;
    // Its sandbox goes at once, and again at the end in case a late command has brought it back.
    const isNew = watchedMicros === undefined && (stamp === undefined || !this.#watch.isFull);
    if ((isNew || isOver) && incarnation !== '') await this.#deleteSandbox(access, agent, incarnation);
    if (!isOver && stamp === undefined) await stampRetired(runtime, agent);
    if (!isOver || this.#isDraining()) return;
    if (incarnation !== '') await this.#calls.agent(access, agent, 'forget', { incarnation }, true);
    await clearRetired(runtime, agent);
  }

  async #deleteSandbox(access: NodeAccess, agent: string, incarnation: string): Promise<void> {
    const sandbox = sandboxOf(agent, incarnation);
    if (access.dispatcher.serves(sandbox)) await this.#calls.actor(access, sandbox, 'delete', null);
  }
}
