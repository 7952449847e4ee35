/**
 * The public interface of agents. A successful change is durable, and later calls of `get` and `list` see it on every node. A request with
 * an idempotency key takes effect once, even if another process repeats it.
 */
import type { OptionNames } from '../../core/options.js';
import type { Clock, Micros } from '../../core/ports.js';
import { isObject } from '../../core/values.js';
import type { CallResult, ClientCallOptions } from '../calls/client.js';
import { checkCallOptions, KelpieError } from '../values/errors.js';
import { type ActorRef, actorRef } from '../values/ids.js';
import type { Json } from '../values/json.js';
import { INVOCATION_MICROS_MAX } from '../settings/limits.js';
import { type AgentChanges, agentRef, type AgentSpec, type AgentTool, type BlockChange } from './agent-state.js';
import { AGENT_DIRECTORY } from './directory.js';

/** Makes calls, as `KelpieClient` does. */
export interface AgentCaller {
  invoke(actor: ActorRef, operation: string, payload: Json, options?: ClientCallOptions): Promise<CallResult>;
}

export interface AgentCallOptions {
  /** Idempotency key: characters of a request id, at most 256 bytes. Kept for at least `agents.keptMicros`. */
  readonly key?: string;
  readonly deadlineMicros?: Micros;
}

/** `error`: it has not taken effect. `unknown`: it may have taken effect, or may still. */
export type AgentResult<T> =
  { readonly kind: 'ok'; readonly result: T } | { readonly kind: 'error' | 'unknown'; readonly error: KelpieError };

/** An agent and its version. `incarnation` distinguishes agents that had the same id, `version` counts its changes. */
export interface AgentStamp {
  readonly id: string;
  readonly incarnation: string;
  readonly version: number;
}

export interface AgentView extends AgentStamp {
  readonly name: string;
  readonly system: string;
  readonly tools: readonly AgentTool[];
  /** The agents that it may ask. Absent if there are none. */
  readonly agents?: readonly string[];
  readonly blocks: readonly { readonly label: string; readonly text: string }[];
  /** Messages without a response yet. */
  readonly pending: number;
}

export interface AgentPage {
  /** Sorted by id. */
  readonly agents: readonly string[];
  /** Pass it as `after` for the next page; null when there are no more agents. */
  readonly after: string | null;
}

/** A message that an agent has accepted and will answer. */
export interface AcceptedMessage {
  readonly incarnation: string;
  /** Its number, from 1. */
  readonly message: number;
}

/** Something that was said about a message: by the model (`assistant`), or by a tool that it called. */
export interface MessageTurn {
  readonly turn: number;
  readonly role: 'assistant' | 'tool';
  readonly content: string;
}

/** The end of a message. */
export interface MessageOutcome {
  readonly message: number;
  readonly status: 'done' | 'failed';
  /** A message that has failed with `model-cut` has the beginning of its answer, if there is one. */
  readonly answer: string | null;
  readonly error: { readonly code: string; readonly message: string } | null;
  readonly iterations: number;
  /** Has the code `conversation-shortened` if the model has answered without a part of the conversation. */
  readonly warning?: { readonly code: string; readonly message: string };
}

/** A message as it is now. `turns` are there when they were asked for, unless its work was stored without `turn`. */
export interface MessageView extends Omit<MessageOutcome, 'status'> {
  readonly status: 'accepted' | 'done' | 'failed';
  readonly turns?: readonly MessageTurn[];
}

/** Reads accept a `key` too, so that one object serves all calls. They are idempotent anyway. */
const CALL_OPTIONS: OptionNames<AgentCallOptions> = { key: true, deadlineMicros: true };
const PROFILE_FIELDS: OptionNames<AgentChanges> = { name: true, system: true, tools: true, agents: true, blocks: true };
/** Callers may pass back what `get` returned. A `key` among the fields works as the option does. */
const TOLERATED_FIELDS: OptionNames<Omit<AgentView, keyof AgentChanges> & Pick<AgentCallOptions, 'key'>> = {
  id: true,
  incarnation: true,
  version: true,
  pending: true,
  key: true,
};
const TOOL_FIELDS: OptionNames<AgentTool> = { name: true, repeatable: true, description: true, parameters: true, program: true };
const BLOCK_FIELDS: OptionNames<BlockChange> = { label: true, text: true };
/** Number of directory actors. Calls of `list` are spread over them, so that none is overloaded. */
const DIRECTORIES = 16;
const POLL_MICROS_MIN: Micros = 50_000;
const POLL_MICROS_MAX: Micros = 2_000_000;

export class AgentService {
  readonly #caller: AgentCaller;
  readonly #clock: Clock;
  #lists = 0;

  constructor(caller: AgentCaller, clock: Clock) {
    this.#caller = caller;
    this.#clock = clock;
  }

  /** Errors: `already-exists`, `idempotency-mismatch`, `invalid-argument`, `too-large`, and those of calls. */
  create(agent: string, spec: AgentSpec, options: AgentCallOptions = {}): Promise<AgentResult<AgentStamp>> {
    return this.#call(agent, 'create', { ...spec }, options, () => checkProfile(spec));
  }

  /** Errors: `not-found`, and those of calls. */
  get(agent: string, options: Omit<AgentCallOptions, 'key'> = {}): Promise<AgentResult<AgentView>> {
    return this.#call(agent, 'get', {}, options);
  }

  /** Errors: `not-found`, `idempotency-mismatch`, `invalid-argument`, `too-large`, and those of calls. */
  update(agent: string, changes: AgentChanges, options: AgentCallOptions = {}): Promise<AgentResult<AgentStamp>> {
    return this.#call(agent, 'update', { ...changes }, options, () => checkProfile(changes));
  }

  /**
   * Deletes everything of the agent except its idempotency keys, which expire later. Errors: `not-found`, `idempotency-mismatch`, and those
   * of calls.
   */
  delete(agent: string, options: AgentCallOptions = {}): Promise<AgentResult<AgentStamp>> {
    return this.#call(agent, 'delete', {}, options);
  }

  /**
   * Lists the existing agents after `after`, at most `limit`, 100 by default. All of them exist at the same moment. Errors:
   * `invalid-argument`, and those of calls.
   */
  async list(
    page: { readonly after?: string | null; readonly limit?: number } = {},
    options: Omit<AgentCallOptions, 'key'> = {},
  ): Promise<AgentResult<AgentPage>> {
    try {
      checkCallOptions('the page of agents.list', page, { after: true, limit: true }, { agents: true });
      checkCallOptions('agents.list', options, CALL_OPTIONS);
      this.#lists += 1;
      const directory = actorRef(AGENT_DIRECTORY, `d${this.#lists % DIRECTORIES}`);
      const { after = null, limit = 100 } = page;
      return typed(await this.#caller.invoke(directory, 'list', { after, limit }, callOptions(options)));
    } catch (error) {
      return unsent(error);
    }
  }

  /**
   * Sends a message and does not wait for the response. Errors: `not-found`, `overloaded`, `idempotency-mismatch`, `in-progress` when a
   * message with this key is being worked on, and those of calls.
   */
  send(agent: string, text: string, options: AgentCallOptions = {}): Promise<AgentResult<AcceptedMessage>> {
    return this.#call(agent, 'send', { text }, options);
  }

  /**
   * Reads a message. With `turnsAfter`, also what was said about it after that turn; 0 is from the beginning. Errors: `not-found`, and those
   * of calls.
   */
  message(
    agent: string,
    accepted: AcceptedMessage,
    options: Omit<AgentCallOptions, 'key'> & { readonly turnsAfter?: number } = {},
  ): Promise<AgentResult<MessageView>> {
    const { incarnation, message } = { ...accepted };
    const { turnsAfter, ...rest } = { ...options };
    const check = (): void => {
      checkCallOptions('agents.message', options, { ...CALL_OPTIONS, turnsAfter: true });
      if (isObject(accepted)) return;
      throw new KelpieError(
        'invalid-argument',
        'agents.message takes the result of agents.send as its second argument: { incarnation, message }',
      );
    };
    return this.#call(agent, 'message', { incarnation, message, ...(turnsAfter === undefined ? {} : { turnsAfter }) }, rest, check);
  }

  /**
   * Sends a message and waits until the agent has responded or failed. The agent works on an accepted message even if nobody waits. Errors:
   * those of `send`; `timeout` as `unknown` at the deadline; `not-found` if the agent is deleted meanwhile, although the message may have
   * had effects.
   */
  async sendMessage(agent: string, text: string, options: AgentCallOptions = {}): Promise<AgentResult<MessageOutcome>> {
    const startMicros = this.#clock.monotonicMicros();
    const sent = await this.send(agent, text, options);
    if (sent.kind !== 'ok') return sent;
    const until = startMicros + (options.deadlineMicros ?? INVOCATION_MICROS_MAX);
    for (let pause = POLL_MICROS_MIN; ; pause = Math.min(2 * pause, POLL_MICROS_MAX)) {
      const left = until - this.#clock.monotonicMicros();
      if (left <= 0) break;
      const seen = await this.message(agent, sent.result, { deadlineMicros: left });
      // The message was accepted, so a failure to read its answer leaves the outcome open.
      if (seen.kind !== 'ok') return { kind: seen.error.code === 'not-found' ? 'error' : 'unknown', error: seen.error };
      const { status, ...rest } = seen.result;
      if (status !== 'accepted') return { kind: 'ok', result: { ...rest, status } };
      await this.#clock.sleep(pause);
    }
    return { kind: 'unknown', error: new KelpieError('timeout', `agent ${agent} has not responded in time`, { unsure: true }) };
  }

  async #call<T>(
    agent: string,
    operation: string,
    payload: { readonly [field: string]: unknown },
    options: AgentCallOptions,
    checkArguments?: () => void,
  ): Promise<AgentResult<T>> {
    try {
      checkArguments?.();
      checkCallOptions(`agents.${operation}`, options, CALL_OPTIONS);
      const { key } = options;
      const body = (key === undefined ? payload : { ...payload, key }) as Json;
      return typed(await this.#caller.invoke(agentRef(agent), operation, body, callOptions(options)));
    } catch (error) {
      return unsent(error);
    }
  }
}

/** Rejects unknown fields. The agent checks the values. */
function checkProfile(profile: AgentChanges | undefined): void {
  checkCallOptions('an agent', profile, PROFILE_FIELDS, TOLERATED_FIELDS);
  for (const tool of objectsIn(profile?.tools)) checkCallOptions('a tool of an agent', tool, TOOL_FIELDS);
  for (const block of objectsIn(profile?.blocks)) checkCallOptions('a block of an agent', block, BLOCK_FIELDS);
}

const objectsIn = (items: unknown): readonly object[] => (Array.isArray(items) ? items.filter(isObject) : []);

/** Callers reject a call that they can never send, such as one with an illegal id. Other errors are defects, and are thrown again. */
function unsent(error: unknown): AgentResult<never> {
  if (error instanceof KelpieError) return { kind: 'error', error };
  throw error;
}

const callOptions = ({ deadlineMicros }: AgentCallOptions): ClientCallOptions => (deadlineMicros === undefined ? {} : { deadlineMicros });

/** Each operation of an agent returns the type that its method declares. */
const typed = <T>(result: CallResult): AgentResult<T> =>
  result.kind === 'ok' ? { kind: 'ok', result: result.result as unknown as T } : result;
