/**
 * Who calls `sim`. Code continues as the process that resolves the promise that it awaits, so a promise of `sim` must be resolved by the host
 * that waits for it. Otherwise the rest of that host's function would run as the test, and survive a kill.
 */
import { Attached } from '../core/attached.js';
import type { HostHandle } from '../core/hosts.js';
import type { NodeId, Platform } from '../core/ports.js';
import { framesBelow, running } from '../sim/guard/gate.js';
import { sleeper } from './sleeper.js';

/** Including the functions that await. */
const FRAMES_MAX = 200;

interface Caller {
  readonly platform: Platform;
  readonly sleep: (ms: number) => Promise<void>;
}

const results = new Attached<object, () => Promise<unknown>>();

/** One getter for all handles. V8 would keep a getter for each, and with it the whole run, until a full collection. */
function finished(this: object): Promise<unknown> | undefined {
  return results.get(this)?.();
}

export class Callers {
  readonly #test: Caller;
  readonly #rootName: string;
  /** The latest incarnation of each host that runs a function. */
  readonly #hosts = new Map<NodeId, Caller>();

  /** @param rootName of the function that awaits the function of the simulation. */
  constructor(test: Platform, rootName: string) {
    this.#test = { platform: test, sleep: sleeper(test) };
    this.#rootName = rootName;
  }

  /** A function starts on this platform. */
  add(platform: Platform, sleep: Caller['sleep']): void {
    this.#hosts.set(platform.node, { platform, sleep });
  }

  /**
   * The test also runs as a host after it has awaited a promise that the host resolved, and must not die with that host. Only the stack tells
   * its code from the host's.
   */
  current(): Caller {
    const host = this.#hosts.get(running()?.node ?? '');
    if (host === undefined) return this.#test;
    return framesBelow(Callers.prototype.current, FRAMES_MAX).some((frame) => frame.getFunctionName() === this.#rootName)
      ? this.#test
      : host;
  }

  /** Lets other hosts than the one that has started this one await its `finished`. */
  share<T>(handle: HostHandle<T>): void {
    const [result, starter] = [handle.finished, running()?.node];
    results.set(handle, () => {
      const caller = this.current();
      if (caller === this.#test || caller.platform.node === starter) return result;
      return result.then((value) => caller.platform.clock.sleep(0).then(() => value));
    });
    Object.defineProperty(handle, 'finished', { get: finished });
  }
}
