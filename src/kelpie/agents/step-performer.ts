/** Carries out one step of an agent: a request to its model, a tool call, a pause, or a message to another agent. */
import type { Micros } from '../../core/ports.js';
import { DamagedSnapshotError, KelpieError } from '../values/errors.js';
import type { ActorRef } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { type CommandOutcome, outcomeText, sandboxRef } from '../sandboxes/commands.js';
import type { AgentOptions } from './agent-options.js';
import { agentRef, fieldsOf } from './agent-state.js';
import { type ModelRequest, type Next, type Outcome, type Todo } from './steps.js';
import { askModel } from './model-step.js';
import type { PeerAccess } from './peers.js';
import { askTool } from './tool-step.js';
import type { DriverCalls } from './driver-calls.js';
import { isRepeatable } from '../storage/upgrade.js';
import type { NodeAccess } from '../node-service.js';

export type Step = Extract<Next, { readonly kind: 'step' }>;

const POLL_MICROS_MIN: Micros = 100_000;
const POLL_MICROS_MAX: Micros = 2_000_000;

/** How a step that waits learns that its node is stopping. */
export interface Drain {
  hasBegun(): boolean;
  /** Ends early when the drain begins. */
  pause(access: NodeAccess, micros: Micros): Promise<void>;
}

export class StepPerformer {
  readonly #options: AgentOptions;
  readonly #calls: DriverCalls;
  readonly #drain: Drain;
  /** The steps whose requests to the model are open. */
  readonly #modelSteps = new Set<string>();

  constructor(options: AgentOptions, calls: DriverCalls, drain: Drain) {
    this.#options = options;
    this.#calls = calls;
    this.#drain = drain;
  }

  awaitsModel(key: string): boolean {
    return this.#modelSteps.has(key);
  }

  /** `past`: the agent no longer has this step. */
  async outcome(access: NodeAccess, agent: string, step: Step): Promise<Outcome | 'past'> {
    const { todo } = step;
    switch (todo.kind) {
      case 'model': {
        const { incarnation, message, step: number } = step;
        const lacks = lackingServices(access, sandboxOf(agent, incarnation));
        try {
          const request = await this.#calls.agent(access, agent, 'context', { incarnation, message, step: number, lacks }, false);
          this.#modelSteps.add(keyOf(agent, step));
          return await askModel(this.#peers(access, agent, step), request as unknown as ModelRequest);
        } catch (error) {
          if (error instanceof KelpieError && error.code === 'not-found') return 'past';
          throw error;
        } finally {
          this.#modelSteps.delete(keyOf(agent, step));
        }
      }
      case 'tool':
        if (step.resumed && !isRepeatable(todo)) {
          const message = `a call of ${todo.service} was interrupted; it may have been done, and is not one that may be repeated`;
          return { kind: 'failed', code: `${todo.service}-interrupted`, message };
        }
        return todo.service === 'sandbox'
          ? this.#runInSandbox(access, agent, step, todo.body)
          : askTool(this.#peers(access, agent, step), todo, step.resumed);
      case 'pause': {
        const { clock } = access.runtime.platform;
        const until = clock.monotonicMicros() + Math.min(todo.micros, Math.max(0, todo.untilMicros - clock.wallMicros()));
        await this.#drain.pause(access, Math.max(1, until - clock.monotonicMicros()));
        if (clock.monotonicMicros() < until) throw stopping();
        return { kind: 'result', content: 'the pause is over' };
      }
      case 'ask':
        return this.#ask(access, agent, step, todo);
    }
  }

  #peers(access: NodeAccess, agent: string, step: Step): PeerAccess {
    const { platform, emitter } = access.runtime;
    const { services, clock, random } = platform;
    const key = keyOf(agent, step);
    const idempotencyKey = 'nonce' in step.todo ? `${key}/${step.todo.nonce}` : key;
    const wait = (micros: Micros): Promise<void> => this.#waitForPeer(access, micros);
    return { services, clock, random, emitter, options: this.#options, actor: agentRef(agent).key, key, idempotencyKey, wait };
  }

  /** A stopping node gives the step back, unless the wait ends within its drain. */
  async #waitForPeer(access: NodeAccess, micros: Micros): Promise<void> {
    const { clock } = access.runtime.platform;
    const until = clock.monotonicMicros() + micros;
    await this.#drain.pause(access, micros);
    const leftMicros = until - clock.monotonicMicros();
    if (this.#drain.hasBegun() && leftMicros > this.#options.drainMicros) throw stopping();
    if (leftMicros > 0) await clock.sleep(leftMicros);
  }

  /** Runs a program in the sandbox of the agent, once for this step. The model gets to see failures of the program. */
  async #runInSandbox(access: NodeAccess, agent: string, step: Step, command: Json): Promise<Outcome> {
    const sandbox = sandboxOf(agent, step.incarnation);
    if (!access.dispatcher.serves(sandbox)) {
      return { kind: 'result', content: `error: node ${access.runtime.node} has no sandboxes, so no program was run` };
    }
    try {
      const answer = await this.#calls.actor(access, sandbox, 'run', command, { request: keyOf(agent, step) });
      return { kind: 'result', content: outcomeText(answer as CommandOutcome) };
    } catch (error) {
      return refusalOf(error);
    }
  }

  /** Sends a message to another agent, once for this step, and waits for its answer. */
  async #ask(access: NodeAccess, agent: string, step: Step, todo: Extract<Todo, { readonly kind: 'ask' }>): Promise<Outcome> {
    const { clock } = access.runtime.platform;
    const { agent: other, text, chain } = todo;
    const until = clock.monotonicMicros() + this.#options.askMicros;
    let sent: Json | undefined;
    try {
      for (
        let pause = POLL_MICROS_MIN;
        clock.monotonicMicros() < until && !this.#drain.hasBegun();
        pause = Math.min(2 * pause, POLL_MICROS_MAX)
      ) {
        sent ??= await this.#send(access, other, { text, chain, key: keyOf(agent, step) });
        if (sent !== undefined) {
          const seen = fieldsOf(await this.#calls.agent(access, other, 'message', sent, false), 'a message');
          if (seen['status'] === 'done') return { kind: 'result', content: seen['answer'] as string };
          if (seen['status'] === 'failed') return { kind: 'result', content: `error: ${JSON.stringify(seen['error'])}` };
        }
        await this.#drain.pause(access, pause);
      }
    } catch (error) {
      return refusalOf(error);
    }
    if (this.#drain.hasBegun()) throw stopping();
    access.runtime.emitter.emit({ type: 'ask.timeout', actor: agentRef(agent).key, key: keyOf(agent, step) });
    return { kind: 'result', content: `error: timeout: agent ${todo.agent} has not answered in time` };
  }

  /**
   * Undefined when an earlier attempt of this step sent the message and the agent still works on it: its number is known only afterwards.
   */
  async #send(access: NodeAccess, agent: string, payload: Json): Promise<Json | undefined> {
    try {
      return await this.#calls.agent(access, agent, 'send', payload, true);
    } catch (error) {
      if (error instanceof KelpieError && error.code === 'in-progress') return undefined;
      throw error;
    }
  }
}

/** The model gets to see a refusal. An error that may pass is thrown again, so that the step is retried. An operator may restore a damaged record. */
function refusalOf(error: unknown): Outcome {
  if (!(error instanceof KelpieError) || error.retriable) throw error;
  if (error.code === 'corrupted' && !(error instanceof DamagedSnapshotError)) throw error;
  return { kind: 'result', content: `error: ${error.code}: ${error.message}` };
}

function lackingServices({ runtime, dispatcher }: NodeAccess, sandbox: ActorRef): readonly string[] {
  const unknown = ['tools', 'http'].filter((service) => runtime.platform.services.has?.(service) === false);
  return dispatcher.serves(sandbox) ? unknown : [...unknown, 'sandbox'];
}

/** An agent that is created again gets another sandbox. */
export const sandboxOf = (agent: string, incarnation: string): ActorRef => sandboxRef(`${agent}.${incarnation}`);

export const stopping = (): KelpieError => new KelpieError('shutting-down', 'this node is shutting down');

/** Name of a step, unique over all agents. It is the key of its journal entry and the beginning of its idempotency key at peers. */
export const keyOf = (agent: string, { incarnation, message, step }: Pick<Step, 'incarnation' | 'message' | 'step'>): string =>
  `${agent}/${incarnation}/${message}/${step}`;
