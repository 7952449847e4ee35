/** What an agent and the driver of its steps send each other. They may run on nodes of different releases. */
import type { ActorKey } from '../values/ids.js';
import type { Json } from '../values/json.js';
import type { Doubt } from './agent-state.js';
import type { Turn } from './conversation.js';
import type { ModelTool } from './tool-schemas.js';

/** The work of a step. */
export type Todo =
  | { readonly kind: 'model'; readonly nonce?: string }
  | {
      readonly kind: 'tool';
      /** `sandbox` is the agent's own, and no service. */
      readonly service: 'tools' | 'http' | 'sandbox';
      readonly operation: string;
      readonly body: Json;
      /** Whether the call may be repeated although it may have taken effect. */
      readonly repeatable: boolean;
      /** The random part of the idempotency key. Numbers of steps are used again after a backup is restored. */
      readonly nonce?: string;
    }
  | {
      readonly kind: 'pause';
      readonly micros: number;
      /**
       * End of the pause on the wall clock of the node that handed it out. A later driver waits the rest, but never longer than `micros`.
       */
      readonly untilMicros: number;
    }
  /** `chain` ends with the agent that asks. */
  | { readonly kind: 'ask'; readonly agent: string; readonly text: string; readonly chain: readonly ActorKey[] };

export type ToolTodo = Extract<Todo, { readonly kind: 'tool' }>;

/** Answer to a driver. `busy`: another driver has the step. `past`: the agent has finished the step. */
export type Next =
  | { readonly kind: 'idle' | 'busy' | 'past' }
  | {
      readonly kind: 'step';
      readonly incarnation: string;
      readonly message: number;
      readonly step: number;
      /** Another driver had the step before and may have carried it out. */
      readonly resumed: boolean;
      readonly todo: Todo;
    };

/** What a step of the model has found out about the length of the conversation. */
export type Findings = { readonly doubt?: Doubt; readonly warning?: { readonly code: string; readonly message: string } };

/** The outcome of a step. */
export type Outcome = Findings &
  (
    | { readonly kind: 'text'; readonly text: string; readonly providerMessage?: string }
    | { readonly kind: 'tool-call'; readonly name: string; readonly arguments: Json; readonly providerMessage?: string }
    | { readonly kind: 'result'; readonly content: string }
    /** Ends the message as failed. */
    | {
        readonly kind: 'failed';
        readonly code: string;
        readonly message: string;
        /** The beginning of an answer. */
        readonly text?: string;
        readonly providerMessage?: string;
        /** Of this driver's calls of a tool. If it still has the step, the model gets the error and the message goes on. */
        readonly hadNoEffect?: true;
      }
  );

export type ModelRequest = {
  readonly messages: readonly Turn[];
  readonly tools: readonly ModelTool[];
  readonly doubt?: Doubt;
  /** The oldest turns, which do not fit or are no longer stored. */
  readonly omitted?: number;
};
