/** The contract of what runs the commands of sandboxes: processes or WebAssembly. */
import type { SandboxCommand, SandboxResult } from '../../core/ports.js';

export type Finished = Pick<SandboxResult, 'exitCode' | 'output' | 'errors'>;

export interface CommandRunner {
  /** Names of the programs, sorted. */
  readonly programs: readonly string[];
  /** Errors: `unavailable` if programs cannot be kept in here as the settings say. `home` is an empty folder. */
  check(home: string): Promise<void>;
  /**
   * Runs a program of `programs` with this folder as its home. When it fails, nothing runs any more. Errors: `not-started`, `timeout`,
   * `too-large`, and `ended` when the signal is aborted.
   */
  run(home: string, command: SandboxCommand, signal: AbortSignal): Promise<Finished>;
}
