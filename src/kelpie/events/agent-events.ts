/**
 * Events of agents and their memory, and of the log and the checkpoints in which a node keeps the steps of agents. `kelpie-events.ts` explains
 * `token` and the incarnations of nodes.
 */
import type { Micros, NodeId } from '../../core/ports.js';
import { roughly, type Sentences } from '../../core/trace.js';

/** An actor as `namespace:id`. */
type ActorName = string;

/** The write-ahead log. Emitted when the step is durable. */
export type WalEvent =
  | {
      readonly type: 'wal.recover';
      readonly segments: number;
      readonly entries: number;
      readonly pending: number;
      /** Torn bytes that were cut from the end. */
      readonly cutBytes: number;
      readonly nextId: number;
    }
  /** `payload` and `result` are checksums. A stored trace may lack them. */
  | { readonly type: 'wal.append'; readonly id: number; readonly key: string; readonly operation: string; readonly payload?: number }
  /** The operation of an entry begins, for the first time or again. */
  | { readonly type: 'wal.apply'; readonly id: number; readonly key: string; readonly payload?: number }
  | { readonly type: 'wal.replay'; readonly id: number; readonly key: string }
  /** Every entry that was pending when the replay began has ended. */
  | { readonly type: 'wal.replayed' }
  | {
      readonly type: 'wal.end';
      readonly id: number;
      readonly key: string;
      readonly status: 'complete' | 'failed';
      readonly result?: number;
    }
  | {
      readonly type: 'wal.cleanup';
      readonly segment: number;
      readonly dropped: number;
      readonly carried: number;
      /** Idempotency keys of the removed entries. */
      readonly keys: readonly string[];
    };

export const WAL_SENTENCES: Sentences<WalEvent> = {
  'wal.recover': ({ entries }) => `reads its log back: ${entries === 0 ? 'no entry' : entries === 1 ? '1 entry' : `${entries} entries`}`,
  'wal.append': ({ id, operation }) => `confirms that entry ${id} ('${operation}') is in its log`,
  'wal.apply': ({ id }) => `begins the operation of log entry ${id}`,
  'wal.replay': ({ id }) => `repeats the operation of log entry ${id}`,
  'wal.replayed': () => 'has replayed its log',
  'wal.end': ({ id, status }) => `marks log entry ${id} as ${status}`,
  'wal.cleanup': ({ dropped }) => `removes ${dropped} finished entries from its log`,
};

export type CheckpointEvent =
  | { readonly type: 'checkpoint.save'; readonly sequence: number }
  | { readonly type: 'checkpoint.restore'; readonly sequence: number }
  /** The checkpoint with this number is damaged. The one before is tried. */
  | { readonly type: 'checkpoint.damaged'; readonly sequence: number };

export const CHECKPOINT_SENTENCES: Sentences<CheckpointEvent> = {
  'checkpoint.save': ({ sequence }) => `has saved checkpoint ${sequence}`,
  'checkpoint.restore': ({ sequence }) => `restores checkpoint ${sequence}`,
  'checkpoint.damaged': ({ sequence }) => `finds checkpoint ${sequence} damaged`,
};

/**
 * Agents. An event with a `request` is emitted inside an invocation, once for each attempt. It took effect if the request committed:
 * `commit.start` names both, and `commit.done` follows. `incarnation` tells an agent from others that had its id.
 */
export type AgentEvent =
  | {
      readonly type: 'agent.create' | 'agent.update' | 'agent.delete';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string;
      readonly version: number;
    }
  /** The idempotency keys of a deleted agent were deleted. */
  | { readonly type: 'agent.forget'; readonly actor: ActorName; readonly request: string | null; readonly incarnation: string }
  /** The result of `get`; nulls when there is no such agent. */
  | {
      readonly type: 'agent.get';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string | null;
      readonly version: number | null;
    }
  /** An idempotency key was looked up. */
  | {
      readonly type: 'agent.key';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly key: string;
      readonly operation: string;
      readonly how: 'miss' | 'hit' | 'mismatch' | 'in-progress';
    }
  | {
      readonly type: 'message.accept';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string;
      readonly message: number;
      readonly key: string | null;
    }
  /** A driver got a step. `resumed`: another driver had it before and may have carried it out. */
  | {
      readonly type: 'message.step';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string;
      readonly message: number;
      readonly step: number;
      readonly iteration: number;
      readonly kind: 'model' | 'tool' | 'pause' | 'ask';
      readonly how: 'new' | 'resumed';
      readonly driver: NodeId;
      readonly driverLife: number;
      /** Another node had the step, and has not given it back. */
      readonly takenFrom?: NodeId;
    }
  /** A stopping driver gave its step back. `begun`: it may have carried it out. */
  | {
      readonly type: 'message.release';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string;
      readonly message: number;
      readonly step: number;
      readonly driver: NodeId;
      readonly begun: boolean;
    }
  | {
      readonly type: 'message.end';
      readonly actor: ActorName;
      readonly request: string | null;
      readonly incarnation: string;
      readonly message: number;
      readonly status: 'done' | 'failed';
      /** Why the message failed; null for `done`. */
      readonly code: string | null;
      readonly iterations: number;
    }
  /** A request to a peer for a step. `key` names the step, and `attempt` counts from 1. */
  | {
      readonly type: 'peer.call';
      readonly actor: ActorName;
      readonly service: string;
      readonly operation: string;
      readonly key: string;
      readonly attempt: number;
    }
  /** `outcome` is a status, or why there was no complete answer. */
  | {
      readonly type: 'peer.answer';
      readonly actor: ActorName;
      readonly service: string;
      readonly key: string;
      readonly attempt: number;
      readonly outcome: string;
    }
  /** A service has sent `Retry-After`. `isTooLong`: the step fails instead of waiting. */
  | {
      readonly type: 'peer.wait';
      readonly actor: ActorName;
      readonly key: string;
      readonly askedMicros: Micros;
      readonly isTooLong: boolean;
    }
  /** The model has answered a shortened conversation of so many `turns`, and has then failed at the whole one. */
  | { readonly type: 'peer.shorten'; readonly actor: ActorName; readonly key: string; readonly turns: number }
  /** A step has got no usable response, and makes no further attempt. `code` begins with the service. */
  | { readonly type: 'peer.fail'; readonly actor: ActorName; readonly key: string; readonly code: string }
  /** An agent no longer waits for the response of another one. `key` names its step. */
  | { readonly type: 'ask.timeout'; readonly actor: ActorName; readonly key: string }
  /** The sweep has read a page of the agents with messages. `isLast`: the next page is the first again. */
  | { readonly type: 'sweep.page'; readonly agents: number; readonly isLast: boolean }
  /** The sweep finds a deleted agent whose idempotency keys are still there. */
  | { readonly type: 'sweep.retired'; readonly actor: ActorName; readonly incarnation: string }
  /** The journal of this node or its checkpoint is unusable. Steps continue without it. */
  | { readonly type: 'journal.unusable'; readonly what: 'journal' | 'checkpoint'; readonly code: string }
  /** This node takes over the work on an agent, because its driver has made no progress for `unchangedMicros`. */
  | { readonly type: 'drive.takeover'; readonly actor: ActorName; readonly mark: string; readonly unchangedMicros: Micros };

export const AGENT_SENTENCES: Sentences<AgentEvent> = {
  'agent.create': ({ actor }) => `creates ${actor}`,
  'agent.update': ({ actor, version }) => `changes ${actor} to version ${version}`,
  'agent.delete': ({ actor }) => `deletes ${actor}`,
  'agent.forget': ({ actor }) => `forgets the earlier requests of the deleted ${actor}`,
  'agent.get': ({ actor, version }) => (version === null ? `finds no ${actor}` : `reads ${actor}, version ${version}`),
  'agent.key': ({ key, how }) =>
    `checks whether request ${key} was done before: ${{ miss: 'no', hit: 'yes', mismatch: 'yes, with other content', 'in-progress': 'it is in progress' }[how]}`,
  'message.accept': ({ actor, message }) => `accepts message ${message} for ${actor}`,
  'message.step': ({ actor, message, step, kind, how }) =>
    `${how === 'resumed' ? 'repeats' : 'begins'} step ${step} (${kind}) of message ${message} for ${actor}`,
  'message.release': ({ step, message }) => `releases step ${step} of message ${message}`,
  'message.end': ({ actor, message, status, code }) => `message ${message} for ${actor} is ${status}${code === null ? '' : `: ${code}`}`,
  'peer.call': ({ service, operation, attempt }) => `calls service ${service}: ${operation}${attempt > 1 ? `, attempt ${attempt}` : ''}`,
  'peer.answer': ({ service, outcome }) => `ends its call to service ${service}: ${outcome}`,
  'peer.wait': ({ askedMicros, isTooLong }) => `is asked to retry after ${roughly(askedMicros)}${isTooLong ? ', which is too late' : ''}`,
  'peer.shorten': ({ actor, turns }) => `shortens the conversation of ${actor} to ${turns} turns`,
  'peer.fail': ({ actor, code }) => `gives up a request of ${actor}: ${code}`,
  'ask.timeout': ({ actor }) => `stops waiting for the agent that ${actor} has asked`,
  'sweep.page': ({ agents }) => `looks for abandoned messages at ${agents} agents`,
  'sweep.retired': ({ actor }) => `finds the idempotency keys of the deleted ${actor}`,
  'journal.unusable': ({ what, code }) => `cannot use its ${what}: ${code}`,
  'drive.takeover': ({ actor, unchangedMicros }) =>
    `takes over the work on ${actor}, which made no progress for ${roughly(unchangedMicros)}`,
};

/** A change of an agent's memory. For `request` see `AgentEvent`. */
export type MemoryEvent = {
  readonly type: 'memory.change';
  readonly actor: ActorName;
  readonly request: string | null;
  readonly tier: 'core' | 'working' | 'archival';
  readonly key: string;
  readonly how: 'set' | 'append' | 'delete';
};

export const MEMORY_SENTENCES: Sentences<MemoryEvent> = {
  'memory.change': ({ actor, tier, key, how }) =>
    `${{ set: 'sets', append: 'adds to', delete: 'deletes' }[how]} '${key}' in the ${tier} memory of ${actor}`,
};
