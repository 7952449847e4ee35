/** The contract between the fault plan and the simulated world. */
import type { NodeId } from '../../core/ports.js';
import type { World } from '../../core/seams.js';

/** What happens to a process that does not stop in time: `crash` may lose its unsynced data, `kill` keeps that, and `wait` lets it run. */
export type Overrun = 'crash' | 'kill' | 'wait';

/** The world that strikes can change, without the parts that differ between faults. */
export type SharedWorld = Omit<World, 'random' | 'after' | 'note' | 'kill' | 'stop'> & {
  kill(node: NodeId, reason: string, lost?: Parameters<World['kill']>[2], keepsUnsynced?: boolean): boolean;
  stop(node: NodeId, overrun?: Overrun): boolean;
  /** Whether the budget permits this server to go down now. */
  readonly mayFall: (node: NodeId) => boolean;
  /** The server's disk keeps its unsynced data when its process dies next. */
  readonly keepUnsynced: (node: NodeId) => void;
  /** The host and those that share its machine. */
  readonly hostsWith: (node: NodeId) => readonly NodeId[];
  /**
   * The host whose faults act on the clock and traffic of a machine: one that is `named`, or else its first server. The machine has the name of
   * its first host.
   */
  readonly targetOf: (machine: NodeId, named?: unknown) => NodeId;
};
