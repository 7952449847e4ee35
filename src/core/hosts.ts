/** How the programs of a scenario start, stop, crash and partition machines during a run. */
import type { Micros, NodeId, Platform } from './ports.js';
import type { RunningProcess } from './environment.js';

/**
 * What a supervisor does when a program ends, like systemd's `Restart=`. `never`: an uncaught error fails the run, and a program that
 * exits, with any code, stays down. `on-failure`: restarts after an uncaught error or a non-zero exit code. `always`: also after a normal
 * end.
 */
export type RestartPolicy = 'never' | 'on-failure' | 'always';

export interface HostOptions {
  /** `never` when left out. */
  readonly restart?: RestartPolicy;
  /**
   * The host stands for a service that somebody else runs. Faults never crash or pause it, and leave its disk and clock alone. Instead the
   * `service/*` faults change its responses.
   */
  readonly outside?: boolean;
  /**
   * The name of a host that was started before. Both share its machine: disk, clock, address and `localhost`. They are killed, stopped and
   * restarted separately; a power loss kills both.
   */
  readonly machine?: NodeId;
  /**
   * For an entry module: once its top-level code has finished, other hosts can call the functions that it exports, through `callExport`. A workload
   * calls its operations there. Like a server that listens, this keeps the process running.
   */
  readonly callable?: boolean;
}

export interface StartOptions extends HostOptions {
  /** See `ServerProgram.isManaged`. */
  readonly isManaged?: boolean | undefined;
}

/** One host. The disk and clock of its machine outlive its processes. */
export interface HostHandle<T> {
  readonly name: NodeId;
  /** The result of the program. Pending while it runs, is down, or was killed. */
  readonly finished: Promise<T>;
  /** Whether its process has started and is not paused, as by `pause()`. */
  readonly isUp: boolean;
  /** Its output: one entry per line of an entry module, or per `console` call of a function. */
  readonly logs: readonly string[];
  /**
   * Resolves when the program listens on this TCP or UDP port, or on any when it is left out. Waits through restarts. Rejects if the program
   * ends by itself and is not restarted.
   */
  listening(port?: number): Promise<void>;
  /** Sends SIGTERM, and kills the process after 60 s. Resolves when it has ended. After this or `crash`, only `restart` starts it again. */
  stop(): Promise<void>;
  /** The same, and kills the process after `killAfterMs`. It is an overload, so that `stop` fits every callback, as in `.then(host.stop)`. */
  stop(options?: { readonly killAfterMs?: number }): Promise<void>;
  /** Kills the process immediately. It loses its memory, and may lose data on the disk that was not synced. */
  crash(): void;
  /** Starts the program again. Does nothing while it runs. */
  restart(): void;
  /** Pauses the process (SIGSTOP) while the rest of the world continues. */
  pause(): void;
  resume(): void;
}

/** The program of each incarnation of a host. */
export type HostStart<T> = (platform: Platform, process: RunningProcess) => Promise<T>;

/** One host, or several. */
export type HostGroup = NodeId | readonly NodeId[];

/** What changes about a link. Whatever is left out stays as it is. */
export interface LinkChange {
  /** Drops all messages. */
  readonly isCut?: boolean;
  /** Keeps arriving messages, in their order, until it is false again. */
  readonly isHolding?: boolean;
  readonly latencyMicros?: Micros | undefined;
  /** Connections send their lost messages again. */
  readonly lossPerMille?: number;
}

/** Every program of a scenario gets this as `stage.hosts`. */
export interface Hosts {
  /** Programs begin in the order of these calls, so a client finds earlier servers that listen at once. */
  start<T>(name: NodeId, program: HostStart<T>, options?: StartOptions): HostHandle<T>;
  /** Cuts the connection between two hosts, or two groups, in both directions. */
  partition(a: NodeId | readonly NodeId[], b: NodeId | readonly NodeId[]): void;
  /** Undoes every `partition`. */
  heal(): void;
  /** Changes the links from these hosts to those, in one direction. */
  changeLinks(from: HostGroup, to: HostGroup, change: LinkChange): void;
  /** `buggify` of the platform of the process whose code calls this. */
  buggify(point: string): boolean;
}

/** Messages that would arrive within this time wait until its end. Reports swap the order of two requests in this way. */
export interface HeldLink {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly fromMicros: Micros;
  readonly untilMicros: Micros;
}
