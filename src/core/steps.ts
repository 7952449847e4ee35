/**
 * Steps are the points of a run at which a host can fail: it sends or receives a message, changes its disk, or a timer of it fires. A server
 * such as PostgreSQL or Redis declares its statements as further steps (`RunningProcess.step`).
 *
 * The option `onStep` of `simulate` observes every step and leaves the trace unchanged. A fault of a case with `before: { host, step,
 * occurrence }` begins directly before that step instead of at a time (`FaultDraw`). `faults/step-actions.ts` makes such faults.
 *
 * A label says what the host did last and what it is about to do, such as `receive response 200 from bank > open a.paid`. It has no line
 * numbers, times or ids. So it is equal on every machine and in every command, and survives edits that leave these two operations alone.
 * Searches tell steps with the same label apart by their `site` in the user's code.
 */
import type { FaultEffect } from './fault-effects.js';
import type { Interrupted } from './observed.js';
import type { Micros, NodeId } from './ports.js';

/** `statement` is any step that a server declares. */
export const STEP_KINDS = ['send', 'receive', 'disk', 'timer', 'statement'] as const;
export type StepKind = (typeof STEP_KINDS)[number];

/** The steps that a process takes in the middle of a callback, where a fault at a time cannot fall. */
export const INNER_STEP_KINDS: readonly StepKind[] = ['send', 'disk', 'statement'];

/** Of the first occurrence of a label. */
export const STEP_WEIGHT = 1_024;

/** Halves whenever the occurrence doubles, so that the weights of a run add up to about `STEP_WEIGHT` times `StepCounts.rare`. */
export const weightOfStep = ({ operation, occurrence }: Step): number =>
  INNER_STEP_KINDS.includes(operation.kind) ? Math.max(1, STEP_WEIGHT >> (31 - Math.clz32(occurrence))) : 0;

/** Identifies one step of a run. */
export interface StepAddress {
  readonly host: NodeId;
  /** The label of the step. */
  readonly step: string;
  /** How often the host has reached this label in the run, in all of its incarnations. 1 for the first time. */
  readonly occurrence: number;
}

/** What a host does at a step. */
export interface StepOperation {
  readonly kind: StepKind;
  /** `send`, `receive`, `timer`, an operation of the disk, or what a server calls its step, such as `statement` or `command`. */
  readonly verb: string;
  /** The topic of a message, a path, the length of a timer, or the text of a statement. May be empty. */
  readonly object: string;
  /** The other end of a message. Empty for other steps. */
  readonly peer: NodeId;
}

/** A step that is about to happen. */
export interface Step extends StepAddress {
  readonly operation: StepOperation;
  /** If its label has the operation of a request, as in `POST / (SendMessage)`: its second address, among all requests with that path. */
  readonly byRoute?: Pick<StepAddress, 'step' | 'occurrence'> | undefined;
  /** The step before it in the same process. Undefined for the first one. */
  readonly previous: StepOperation | undefined;
  readonly incarnation: number;
  readonly atMicros: Micros;
  /**
   * Identifies the call in the user's code that is on the stack; empty if there is none. Compare sites only within a thread, and never store
   * them. Call it while the step is announced. It takes a stack trace.
   */
  readonly site?: () => string;
  /** The `file:line` of the user's code, also behind a pool or a timer. Of a statement, the line that sent it. Only in recorded runs. */
  readonly source?: string | undefined;
}

/** The steps that the servers take in a run without faults. */
export interface StepCounts {
  readonly all: number;
  /** The most servers that have a label in common, and so probably run the same program. */
  readonly replicas: number;
  /** By kind. The nth occurrence of a label counts as about 1/n. */
  readonly rare: Readonly<Record<StepKind, number>>;
}

/** What a fault that chooses steps knows about the run so far. */
export interface StepContext {
  /** Whether `onlyEffects` and `withoutEffects` allow the effect on this host. */
  allows?(effect: FaultEffect, host: NodeId): boolean;
  /** Whether the host is a running server, and the budget permits one more to go down. */
  mayFall(host: NodeId): boolean;
  /** The timeouts, intervals and TTLs that programs have set: the longest of each power of two, shortest first. */
  timeouts(): readonly Micros[];
}

/** Undefined unless the step is an operation of the disk. */
export function interruptedAt({ operation: { kind, verb, object }, previous }: Step): Interrupted | undefined {
  if (kind !== 'disk') return undefined;
  return { operation: verb, path: object, isRepeated: previous?.kind === 'disk' && previous.verb === verb && previous.object === object };
}

function phraseOf({ kind, verb, object, peer }: StepOperation): string {
  switch (kind) {
    case 'send':
      return `sending ${object === '' ? 'data' : object} to ${peer}`;
    case 'receive':
      return `receiving ${object === '' ? 'data' : object} from ${peer}`;
    case 'disk':
      return `its ${verb} of ${object}`;
    case 'timer':
      return `a timer of ${object}`;
    case 'statement':
      return `the ${verb} ${object}`;
  }
}

/** Such as `after receiving response 200 from bank, before its open of a.paid`. */
export const describeStep = ({ operation, previous, incarnation }: Pick<Step, 'operation' | 'previous' | 'incarnation'>): string =>
  `after ${previous !== undefined ? phraseOf(previous) : incarnation > 1 ? 'its restart' : 'its start'}, before ${phraseOf(operation)}`;
