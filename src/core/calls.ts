/** Contract of the observer that tells a recorded run which line of the user's code is behind each thing that a program does. */
import type { Micros, NodeId } from './ports.js';
import type { StepKind } from './steps.js';
import type { Observed } from './observed.js';

/** It only observes, so a run has the same trace hash with and without it. */
export interface CallTracker {
  /** Called before the guard is installed. */
  begin(): void;
  end(): void;
  /** After the run: a sentence about the call that it has repeated until its end, if there is one. */
  endless?(): string | undefined;
  /** The running process schedules its own continuation, such as a timer or the completion of a disk operation. */
  scheduled(event: object): void;
  /** A fault makes this timer fire before its deadline, which is in the running time of its process. */
  firesEarly?(event: object, deadline: Micros): void;
  /** The current event delivers something from a thread or process of the same machine, so it is no timer of the program. */
  delivers?(): void;
  /** The running process receives this message from a thread or process of the same machine. */
  receives?(message: unknown): void;
  /** The kernel is about to run this event. */
  runs(event: { readonly at: Micros }): void;
  /** Nothing holds the event back any more, so its process begins with it now. */
  enters?(event: object, at: Micros): void;
  /** The running process writes to a TCP connection. Both ends give it the same name. */
  writes(connection: string, isServer: boolean, bytes: Uint8Array): void;
  /** The running process has written these bytes, but they are held back. `writes` gets them later, in the same order. */
  delays(connection: string, isServer: boolean, bytes: Uint8Array): void;
  /** The running process ends a TCP connection before its peer does. */
  closes?(connection: string, isServer: boolean, peer: NodeId, error: unknown): void;
  /** A process begins an operation of its disk. */
  usesFile(node: NodeId, operation: string, path: string): void;
  /** That operation takes effect, or fails with this code. */
  usedFile?(node: NodeId, operation: string, path: string, outcome: string, mode?: string): void;
  /** The simulation reads what this host has printed. */
  readsOutput?(node: NodeId): void;
  /** The simulation reads from a server without the network, as with `db.query`. @param names as in `Access`. It is called only for a failure. */
  readsData?(names: () => readonly string[]): void;
  /** A Redis host reads or changes a key, or finds that it expired this long ago. */
  usesKey(key: string, use: 'read' | 'write' | { readonly expiredMicros: Micros }): void;
  /** A Redis host has run the command of its latest event, or one of the commands of that script or transaction. */
  ranCommand(
    words: readonly string[],
    reply: string,
    isInner: boolean,
    outcome?: Pick<Observed, 'error' | 'isEmpty' | 'isRolledBack'>,
  ): void;
  /**
   * The `file:line` of the step that is about to happen.
   * @param cause the index of the trace event that led to it.
   */
  sourceOfStep(kind: StepKind, cause: number): string | undefined;
}
