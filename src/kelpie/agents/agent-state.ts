/** The stored state of an agent, its limits, and the checks of arguments. */
import type { Micros } from '../../core/ports.js';
import { KelpieError } from '../values/errors.js';
import { actorRef, type ActorRef } from '../values/ids.js';
import { checkTextBytes, type Json } from '../values/json.js';
import { checkSchema, type JsonSchema } from './tool-schemas.js';

export const AGENTS = 'agents';

/** Shorter than other actor ids, so that the name of a step fits into an idempotency key. */
const AGENT_ID_BYTES_MAX = 128;
const AGENT_NAME_BYTES_MAX = 256;
/** A system prompt, a message, an answer of the model, or the result of a tool. */
export const AGENT_TEXT_BYTES_MAX = 16_384;
const AGENT_TOOLS_MAX = 32;
/** Agents that one agent may ask. */
const ASKED_AGENTS_MAX = 100;
const TOOL_NAME_BYTES_MAX = 64;
const TOOL_DESCRIPTION_BYTES_MAX = 4_096;
/** Blocks in one `create` or `update`. */
const AGENT_BLOCKS_MAX = 32;
/** Messages that are accepted by one agent and not answered. */
export const AGENT_QUEUE_MAX = 100;
/** Messages whose answers are kept, and turns of the conversation that are kept. */
export const AGENT_MESSAGES_KEPT = 500;
export const AGENT_TURNS_KEPT = 500;
/** Calls of the model for one message. */
export const AGENT_ITERATIONS_MAX = 5;
export const AGENT_PAUSE_MICROS_MAX: Micros = 600_000_000;
export const AGENT_LIST_MAX = 1_000;

/** A tool that the agent may use. */
export type AgentTool = {
  readonly name: string;
  /** Whether a call may be repeated without harm, because the tool only reads or keeps idempotency keys. */
  readonly repeatable: boolean;
  /** What the tool does, for the model. */
  readonly description?: string;
  /** JSON schema of the arguments object. The model gets an error for a mismatch. */
  readonly parameters?: JsonSchema;
  /**
   * Runs this program in the sandbox of the agent, with the arguments as JSON on its standard input, instead of calling the service
   * `tools`.
   */
  readonly program?: string;
};

export type AgentProfile = {
  readonly name: string;
  readonly system: string;
  readonly tools: readonly AgentTool[];
  /** The agents that it may ask. Absent if there are none. */
  readonly agents?: readonly string[];
};

/** The node that works on an agent's messages. `life` is the stored name of its incarnation. */
export type Driver = { readonly node: string; readonly life: number };

/** Stored instead of a driver that gave back a step which it may have done. */
export const NOBODY: Driver = { node: '', life: 0 };

export type StepKind = 'model' | 'tool' | 'pause' | 'ask';

/** The current message and its current step. */
export type AgentWork = {
  readonly message: number;
  /** Number of the step within its message, from 1. */
  readonly step: number;
  /** Number of the call of the model within its message, from 1. */
  readonly iteration: number;
  readonly kind: StepKind;
  /** Number of the turn that the message began with. Stored work may lack it. */
  readonly turn?: number;
  /** The node that has the step; null when none has had it. */
  readonly driver: Driver | null;
};

/** The provider has refused the latest step. `isProved`: it has answered a shorter conversation. */
export type Doubt = { readonly isProved?: true };

/** State of the actor. Every step writes it, so it is small, and texts have keys of their own. */
export type AgentState = {
  /** Tells this agent from others that had its id. */
  readonly incarnation: string;
  /** The deleted agent that had this id, if that was not forgotten yet. */
  readonly replaces?: string;
  /** Number of changes, from 1. */
  readonly version: number;
  /** Number of the last turn of the conversation. */
  readonly turns: number;
  /** Number of the last message. */
  readonly messages: number;
  /** Messages that are not answered, oldest first. */
  readonly queue: readonly number[];
  readonly work: AgentWork | null;
  readonly doubt?: Doubt;
};

/** Keys in the agent's key-value space. */
export const agentKeys = {
  profile: 'profile',
  /** The incarnation that was deleted last. Kept as long as the idempotency keys. */
  tombstone: 'idempotency/deleted',
  /** The work of the current step. */
  todo: 'todo',
  message: (number: number): string => `messages/${pad(number)}`,
  turn: (number: number): string => `turns/${pad(number)}`,
} as const;

const pad = (number: number): string => String(number).padStart(12, '0');

/** Arguments of `create`. */
export interface AgentSpec {
  readonly name: string;
  readonly system?: string;
  readonly tools?: readonly (Omit<AgentTool, 'repeatable'> & { readonly repeatable?: boolean })[];
  /** Ids of the agents that it may ask with the tool `ask_agent`. It reaches no other. */
  readonly agents?: readonly string[];
  /** Core memory, in this order. */
  readonly blocks?: readonly { readonly label: string; readonly text: string }[];
}

/** Arguments of `update`. Absent fields stay as they are. */
export interface AgentChanges {
  readonly name?: string;
  readonly system?: string;
  readonly tools?: AgentSpec['tools'];
  readonly agents?: AgentSpec['agents'];
  /** Blocks to add or replace; null removes a block. */
  readonly blocks?: readonly { readonly label: string; readonly text: string | null }[];
}

/** Errors: `invalid-argument`, `too-large`. */
export function agentRef(agent: string): ActorRef {
  const ref = actorRef(AGENTS, agent);
  checkTextBytes(agent, AGENT_ID_BYTES_MAX, 'the id of an agent');
  return ref;
}

export type Fields = { readonly [field: string]: Json };

/** Errors: `invalid-argument`. */
export function fieldsOf(payload: Json | undefined, what: string): Fields {
  if (typeof payload === 'object' && payload !== null && !Array.isArray(payload)) return payload as Fields;
  throw new KelpieError('invalid-argument', `${what} must be an object`);
}

/** Errors: `invalid-argument`, `too-large`. */
export function textField(fields: Fields, field: string, bytesMax: number = AGENT_TEXT_BYTES_MAX): string {
  const value = fields[field];
  if (typeof value !== 'string') throw new KelpieError('invalid-argument', `${field} must be a string, is ${kindOf(value)}`);
  checkTextBytes(value, bytesMax, field);
  return value;
}

/** Errors: `invalid-argument`. */
export function numberField(fields: Fields, field: string, min: number, max: number): number {
  const value = fields[field];
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || value > max) {
    throw new KelpieError('invalid-argument', `${field} must be an integer from ${min} to ${max}, is ${JSON.stringify(value)}`);
  }
  return value;
}

/** The profile after these changes. Errors: `invalid-argument`, `too-large`. */
export function changedProfile(profile: AgentProfile | undefined, fields: Fields): AgentProfile {
  const name = fields['name'] === undefined && profile !== undefined ? profile.name : textField(fields, 'name', AGENT_NAME_BYTES_MAX);
  const system = fields['system'] === undefined ? (profile?.system ?? '') : textField(fields, 'system');
  const tools = fields['tools'] === undefined ? (profile?.tools ?? []) : toolsOf(fields['tools']);
  const agents = fields['agents'] === undefined ? (profile?.agents ?? []) : agentsOf(fields['agents']);
  return { name, system, tools, ...(agents.length > 0 && { agents }) };
}

const agentsOf = (value: Json): readonly string[] =>
  listOf(value, 'agents', ASKED_AGENTS_MAX).map((item) => agentRef(textField({ 'an item of agents': item }, 'an item of agents')).id);

function toolsOf(value: Json): readonly AgentTool[] {
  const tools = listOf(value, 'tools', AGENT_TOOLS_MAX).map((item): AgentTool => {
    const fields = fieldsOf(item, 'a tool');
    const { repeatable = false } = fields;
    if (typeof repeatable !== 'boolean')
      throw new KelpieError('invalid-argument', `repeatable must be true or false, is ${kindOf(repeatable)}`);
    const name = textField(fields, 'name', TOOL_NAME_BYTES_MAX);
    return {
      name,
      repeatable,
      ...(fields['description'] === undefined ? {} : { description: textField(fields, 'description', TOOL_DESCRIPTION_BYTES_MAX) }),
      ...(fields['parameters'] === undefined ? {} : { parameters: checkSchema(fields['parameters'], name) }),
      ...(fields['program'] === undefined ? {} : { program: textField(fields, 'program', TOOL_NAME_BYTES_MAX) }),
    };
  });
  if (new Set(tools.map(({ name }) => name)).size < tools.length)
    throw new KelpieError('invalid-argument', 'tools must have different names');
  return tools;
}

export type BlockChange = { readonly label: string; readonly text: string | null };

/** Core memory checks the sizes. Errors: `invalid-argument`. */
export function blocksOf(value: Json | undefined): readonly BlockChange[] {
  if (value === undefined) return [];
  return listOf(value, 'blocks', AGENT_BLOCKS_MAX).map((item) => {
    const fields = fieldsOf(item, 'a block');
    return { label: textField(fields, 'label'), text: fields['text'] === null ? null : textField(fields, 'text') };
  });
}

function listOf(value: Json, what: string, max: number): readonly Json[] {
  if (!Array.isArray(value) || value.length > max) throw new KelpieError('invalid-argument', `${what} must be a list of at most ${max}`);
  return value as readonly Json[];
}

const kindOf = (value: Json | undefined): string => (value === null ? 'null' : Array.isArray(value) ? 'a list' : typeof value);
