/**
 * Decides when a thread without progress is stuck. Wall time alone would call a slow run on a busy machine a hang. So it counts the time in which
 * the process got a CPU, and wall time only as a far bound, for a thread that is blocked.
 */

/** CPU time without a new event after which a run counts as hung. */
export const HANG_TIMEOUT_MS = 10_000;
/** Loading modules, compiling and starting a database are no hang. This only ends a load that never finishes. */
export const LOADING_MS_MAX = 60_000;
/** A blocked thread uses no CPU time. It is stuck after so many times its bound in wall time. */
export const WALL_FACTOR = 10;
/** Number of checks by a watchdog in each hang timeout. */
export const CHECKS_PER_TIMEOUT = 10;

/** A thread at a breakpoint looks like one that hangs. */
export const mayBeDebugged = (): boolean => process.features.inspector && process.getBuiltinModule('node:inspector').url() !== undefined;

export function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

/** Saved before a simulated process replaces it. */
export const realMs = performance.now.bind(performance);

/** The call with which a stuck thread was last seen. */
export class LastCall {
  #seen: { readonly sentence: string; readonly atMs: number } | undefined;

  note(sentence: string): void {
    this.#seen = { sentence, atMs: realMs() };
  }

  /** The first line of a reason identifies its failure, so the call gets a second one. An old call is not what the thread is stuck in. */
  addTo(reason: string, hangTimeoutMs: number): string {
    const seen = this.#seen;
    return seen === undefined || realMs() - seen.atMs > hangTimeoutMs / 2 ? reason : `${reason}\n  ${seen.sentence}`;
  }
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(3).replace(/\.?0+$/, '')} s`;

export class Stall {
  readonly #hangTimeoutMs: number;
  #lastWallMs = performance.now();
  #lastCpuMs = cpuMs();
  #wallMs = 0;
  #busyMs = 0;

  constructor(hangTimeoutMs: number) {
    this.#hangTimeoutMs = hangTimeoutMs;
  }

  /** The bound that a stuck thread has reached, in words. */
  reached(isLoading: boolean): string {
    const boundMs = this.#boundMs(isLoading);
    return this.#busyMs >= boundMs ? `${seconds(boundMs)} of CPU time` : `${seconds(WALL_FACTOR * boundMs)} of wall time`;
  }

  #boundMs(isLoading: boolean): number {
    return isLoading ? Math.max(this.#hangTimeoutMs, LOADING_MS_MAX) : this.#hangTimeoutMs;
  }

  /**
   * Call this regularly.
   * @param threads how many threads share the CPU time of the process now.
   */
  isStuck(hasProgressed: boolean, isLoading: boolean, threads = 1): boolean {
    if (mayBeDebugged()) return false;
    const [wallMs, usedMs] = [performance.now(), cpuMs()];
    const passedMs = wallMs - this.#lastWallMs;
    this.#wallMs = hasProgressed ? 0 : this.#wallMs + passedMs;
    this.#busyMs = hasProgressed ? 0 : this.#busyMs + Math.min(passedMs, (usedMs - this.#lastCpuMs) / threads);
    [this.#lastWallMs, this.#lastCpuMs] = [wallMs, usedMs];
    const boundMs = this.#boundMs(isLoading);
    return this.#busyMs >= boundMs || this.#wallMs >= WALL_FACTOR * boundMs;
  }
}

/** A page shows at most so many events of a loop that never ends. */
export const EVENTS_IN_HANG_MAX = 200;
