/**
 * The port for sandboxes: places where programs run that nobody trusts, such as the tools of an agent. A program in a sandbox reaches the files
 * of its sandbox, and nothing else that it was not given.
 */
import type { Bytes, Micros } from './units.js';

/** The programs of a sandbox, as a whole with a name and a version: `major.minor.patch`. */
export interface SandboxImage {
  readonly name: string;
  readonly version: string;
}

/** Where the sandboxes of a node run. */
export interface SandboxHost {
  /** Architecture of the processor, as Node names it: `x64`, `arm64`. */
  readonly architecture: string;
  readonly image: SandboxImage;
  /** Names of the programs in the image, sorted. */
  readonly programs: readonly string[];
}

export interface SandboxCommand {
  /** A program of the image, by its name. */
  readonly program: string;
  readonly args?: readonly string[];
  /** What the program reads from its standard input. */
  readonly input?: Bytes;
  /** The program is ended after this time. */
  readonly timeoutMicros: Micros;
  /** Limit on standard output and standard error together. The program is ended when it writes more. */
  readonly outputBytesMax: number;
}

export interface SandboxResult {
  /** The sandbox that has run the command. */
  readonly sandbox: string;
  /** How many commands it has begun, this one included. A higher count than expected reveals another caller. */
  readonly commands: number;
  /** 0 for a success. A program that was killed by signal N has 128 + N, as shells report it. */
  readonly exitCode: number;
  readonly output: Bytes;
  readonly errors: Bytes;
}

/** The files of a sandbox in the format of its host, and their SHA-256 in hexadecimal, taken before they left the sandbox. */
export interface PackedFiles {
  readonly bytes: Bytes;
  readonly sha256: string;
  /** How many commands the sandbox had begun. */
  readonly commands: number;
}

/**
 * `unavailable`: there is no sandbox now, a later attempt may succeed. `ended`: the sandbox has ended, and its files are lost. `busy`: it
 * runs another command. `paused`: it must be resumed first. `unknown-program`: the image has no such program. `not-started`: the program
 * could not be started. `timeout`, `too-large`: a limit was reached, and the program was ended. `damaged`: the bytes are not packed files.
 */
export type SandboxErrorCode =
  | 'unavailable'
  | 'ended'
  | 'busy'
  | 'paused'
  | 'unknown-program'
  | 'not-started'
  | 'timeout'
  | 'too-large'
  | 'damaged'
  | 'invalid-argument';

/**
 * A failure of a sandbox of Kelpie.
 * @example
 * if (error instanceof SandboxError) console.log(error.code);
 */
export class SandboxError extends Error {
  override readonly name = 'SandboxError';
  constructor(
    readonly code: SandboxErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** A running sandbox. Failures are `SandboxError`. */
export interface Sandbox {
  /** No other sandbox of the node ever has this name. */
  readonly id: string;
  /** Runs one command at a time. Files that it has changed stay, even when it fails. */
  run(command: SandboxCommand): Promise<SandboxResult>;
  /** Runs nothing until `resume`. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Packs all files and directories. Fails with `too-large` when the result has more than `bytesMax` bytes. */
  pack(bytesMax: number): Promise<PackedFiles>;
  /** Ends everything that runs inside and deletes the files. A second call does nothing. */
  destroy(): Promise<void>;
}

export interface Sandboxes {
  host(): Promise<SandboxHost>;
  /** Starts a sandbox with these packed files, or with none. Their digest is not checked again. */
  create(files?: Bytes): Promise<Sandbox>;
  /** Names of all sandboxes on the node, sorted: also those that an earlier process has left there. */
  list(): Promise<readonly string[]>;
  /** Ends a sandbox by its name. Does nothing if there is none. */
  destroy(id: string): Promise<void>;
}

const none = (): Promise<never> =>
  Promise.reject(new SandboxError('unavailable', 'this node has no sandboxes: add the field sandboxes to its configuration'));

/**
 * The sandboxes of a node that has none.
 * @example
 * const withoutSandboxes = { ...platform, sandboxes: noSandboxes };
 */
export const noSandboxes: Sandboxes = { host: none, create: none, list: () => Promise.resolve([]), destroy: () => Promise.resolve() };
