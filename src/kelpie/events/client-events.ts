/** Events of clients: their calls to a Kelpie cluster, and the operations of a scenario. */
import type { NodeId, TraceValue } from '../../core/ports.js';
import type { Sentences } from '../../core/trace.js';
import type { Doubt } from './doubt.js';

export type ClientDoubt = Extract<Doubt, 'unanswered' | 'reported'>;

/** Emitted by a client of the cluster. */
export type ClientEvent =
  | { readonly type: 'client.invoke'; readonly request: string; readonly actor: string; readonly operation: string }
  /** `allowedMicros` is the time for the whole call. A first attempt leaves it out. */
  | {
      readonly type: 'client.attempt';
      readonly request: string;
      readonly attempt: number;
      readonly to: NodeId;
      readonly allowedMicros?: number;
    }
  | {
      readonly type: 'client.answer';
      readonly request: string;
      readonly outcome: 'ok' | 'error' | 'unknown';
      readonly code: string | null;
      /** For `unknown`: an attempt had no response, or a node has reported an indeterminate error. */
      readonly doubt?: ClientDoubt;
    };

export const CLIENT_SENTENCES: Sentences<ClientEvent> = {
  'client.invoke': ({ actor, operation }) => `calls '${operation}' of ${actor}`,
  'client.attempt': ({ to, attempt }) => `sends its call to ${to}${attempt > 1 ? `, attempt ${attempt}` : ''}`,
  'client.answer': ({ outcome, code }) =>
    outcome === 'ok' ? 'gets the response: ok' : `gets ${outcome === 'error' ? 'an error' : 'an indeterminate result'}: ${code}`,
};

/**
 * Operations of a scenario's client on any system under test. They are the history by which guarantees to users are judged. `op` is unique
 * in a run. An operation takes effect between `op.invoke` and its end; after `op.info` it may never do so, or much later.
 */
export type OperationEvent =
  | {
      readonly type: 'op.invoke';
      readonly op: string;
      readonly client: string;
      readonly kind: string;
      readonly args: TraceValue;
      /**
       * Targets that the operation writes to, in order; empty for a read. A success leaves a mark with the name of the operation on each.
       */
      readonly writes: readonly string[];
      /** Error codes that its arguments justify; none when absent. */
      readonly refusals?: readonly string[];
      /** The actor that it calls, where it is a single call. */
      readonly actor?: string;
    }
  | {
      readonly type: 'op.ok';
      readonly op: string;
      readonly actor?: string;
      readonly result: TraceValue;
      /** All marks that a target had at one moment of the operation. `inOrder`: sorted, the oldest first. */
      readonly shows?: { readonly target: string; readonly marks: readonly string[]; readonly inOrder?: true };
      /** Why this response cannot be right for the request. */
      readonly flaw?: string;
    }
  /** It had no effect and never will. */
  /** `isUnsent`: the client has rejected the call itself. */
  | { readonly type: 'op.fail'; readonly op: string; readonly code: string; readonly isUnsent?: true }
  /** It may have taken effect, or may still. */
  | { readonly type: 'op.info'; readonly op: string; readonly code: string };

export const OPERATION_SENTENCES: Sentences<OperationEvent> = {
  'op.invoke': ({ kind, args }) =>
    `requests '${kind}'${typeof args === 'object' && args !== null && 'node' in args && typeof args['node'] === 'string' ? ` on ${args['node']}` : ''}`,
  'op.ok': () => 'gets the response: done',
  'op.fail': ({ code }) => `gets an error: ${code}`,
  'op.info': ({ code }) => `does not learn whether it was done: ${code}`,
};
