/** An agent as its users know it. Values of these types never change. */
import type { TraceValue } from '../../../src/core/ports.js';
import type { Profile, Tool } from './request.js';
import type { Files } from './sandbox-model.js';

export type Turn = { readonly role: 'user' | 'assistant' | 'tool'; readonly content: string };
export type Block = { readonly label: string; readonly text: string };

export interface Message {
  readonly text: string;
  readonly end?: {
    readonly answer: string | null;
    /** The code of its error. */
    readonly error: string | null;
    readonly iterations: number;
    readonly isShortened: boolean;
    /** The numbers of the turn with its text, and of its last turn. */
    readonly turns: readonly [number, number];
  };
}

/** A request that an agent makes to a service for a tool. */
export interface ToolRequest {
  readonly service: 'tools' | 'http';
  readonly operation: string;
  readonly body: TraceValue;
  readonly isRepeatable: boolean;
}

/** The step at which an agent waits for a service: its model, unless there is a `tool`. */
export interface Work {
  readonly message: number;
  readonly step: number;
  readonly iteration: number;
  readonly firstTurn: number;
  /** An answer to a shortened conversation has counted. */
  readonly isShortened?: true;
  readonly tool?: ToolRequest | undefined;
}

export interface Agent {
  readonly id: string;
  readonly incarnation: string;
  readonly version: number;
  readonly name: string;
  readonly system: string;
  readonly tools: readonly Tool[];
  /** Those that it may ask. */
  readonly agents: readonly string[];
  readonly blocks: readonly Block[];
  readonly working: Readonly<Record<string, TraceValue>>;
  readonly passages: readonly string[];
  readonly files: Files;
  readonly turns: readonly Turn[];
  readonly messages: readonly Message[];
  readonly work?: Work | undefined;
}

export const newAgent = (id: string, incarnation: string): Agent => ({
  id,
  incarnation,
  version: 0,
  name: '',
  system: '',
  tools: [],
  agents: [],
  blocks: [],
  working: {},
  passages: [],
  files: {},
  turns: [],
  messages: [],
});

/** A block keeps its place, and a new one comes last. */
export function withBlock(blocks: readonly Block[], label: string, text: string | null): readonly Block[] {
  if (text === null) return blocks.filter((block) => block.label !== label);
  const at = blocks.findIndex((block) => block.label === label);
  return at < 0 ? [...blocks, { label, text }] : blocks.with(at, { label, text });
}

export const changed = (agent: Agent, { blocks = [], tools = agent.tools, ...texts }: Profile): Agent => ({
  ...agent,
  ...texts,
  version: agent.version + 1,
  tools: tools.map((tool) => ({ repeatable: false, ...tool })),
  blocks: blocks.reduce((before, { label, text }) => withBlock(before, label, text), agent.blocks),
});
