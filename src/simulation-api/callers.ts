/**
 * Who calls `sim`. Code continues as the process that resolves the promise that it awaits, so a promise of `sim` must be resolved by the host
 * that waits for it. Otherwise the rest of that host's function would run as the test, and survive a kill.
 */
import type { Ambient } from '../core/ambient.js';
import { Attached } from '../core/attached.js';
import type { HostHandle } from '../core/hosts.js';
import type { Micros, NodeId, Platform } from '../core/ports.js';
import { framesBelow, running } from '../sim/guard/gate.js';
import { watchEnd } from '../sim/hosts/hosts.js';
import { Leftovers } from './leftovers.js';
import { micros } from './sim.js';
import { sleeper } from './sleeper.js';

/** Including the functions that await. */
const FRAMES_MAX = 200;

interface Caller {
  readonly platform: Platform;
  readonly process: Ambient | undefined;
  readonly sleep: (ms: number) => Promise<void>;
}

interface Host extends Caller {
  readonly isAlive: () => boolean;
  /** Each lets the test finish a wait of this host. Undefined when its function has returned. */
  handovers: Set<() => void> | undefined;
}

/** Who waits in a loop. */
export interface Waiter {
  pause(duration: Micros): Promise<void>;
  /** False for a host whose function has not returned. */
  isTest(): boolean;
}

const results = new Attached<object, () => Promise<unknown>>();

/** One getter for all handles. V8 would keep a getter for each, and with it the whole run, until a full collection. */
function finished(this: object): Promise<unknown> | undefined {
  watchEnd(this);
  return results.get(this)?.();
}

export class Callers {
  readonly leftovers = new Leftovers();
  readonly #test: Caller;
  readonly #rootName: string;
  /** The latest incarnation of each host that runs a function. */
  readonly #hosts = new Map<NodeId, Host>();

  /** @param rootName of the function that awaits the function of the simulation. */
  constructor(test: Platform, rootName: string) {
    this.#test = { platform: test, process: running(), sleep: sleeper(test, this.leftovers) };
    this.#rootName = rootName;
  }

  /** The function of a host starts. Call the result when it has returned and the host ends. */
  add(started: Omit<Host, 'handovers' | 'process'>): () => void {
    const host: Host = { ...started, process: running(), handovers: new Set() };
    this.#hosts.set(host.platform.node, host);
    return () => {
      for (const handOver of host.handovers ?? []) handOver();
      host.handovers = undefined;
    };
  }

  sleep(ms: number): Promise<void> {
    const host = this.#host();
    return host === undefined ? this.#test.sleep(ms) : this.#wait(host, host.sleep(ms), micros(ms));
  }

  /** The process of the present caller. */
  process(): Ambient {
    return (this.#host() ?? this.#test).process as Ambient; // a simulation always runs under the guard
  }

  /** The present caller, for a loop whose later rounds have another stack. */
  waiter(): Waiter {
    const host = this.#host();
    return { pause: (duration) => this.#pause(host, duration), isTest: () => host?.handovers === undefined };
  }

  /** Lets other hosts than the one that has started this one await its `finished`. */
  share<T>(handle: HostHandle<T>): void {
    const [result, starter] = [handle.finished, running()?.node];
    results.set(handle, () => {
      const host = this.#host();
      if (host === undefined || host.platform.node === starter) return result;
      return result.then((value) => this.#pause(host, 0).then(() => value));
    });
    Object.defineProperty(handle, 'finished', { get: finished });
  }

  /**
   * Undefined for the test. It also runs as a host after it has awaited a promise that the host resolved, and must not die with that host.
   * Only the stack tells its code from the host's.
   */
  #host(): Host | undefined {
    const host = this.#hosts.get(running()?.node ?? '');
    if (host?.handovers === undefined || !host.isAlive()) return undefined;
    return framesBelow(framesBelow, FRAMES_MAX).some((frame) => frame.getFunctionName() === this.#rootName) ? undefined : host;
  }

  #pause(host: Host | undefined, duration: Micros): Promise<void> {
    if (host?.handovers === undefined) return this.#test.platform.clock.sleep(duration);
    return this.#wait(host, host.platform.clock.sleep(duration), duration);
  }

  /** The stack does not show a task of the test that nothing awaits yet. So only a kill ends a wait, and a host that returns leaves it to the test. */
  #wait({ handovers }: Host, sleep: Promise<void>, duration: Micros): Promise<void> {
    const { clock } = this.#test.platform;
    const due = clock.monotonicMicros() + duration;
    return new Promise((resolve, reject) => {
      const handOver = (): void => void clock.sleep(Math.max(0, due - clock.monotonicMicros())).then(resolve);
      handovers?.add(handOver);
      sleep.then(() => {
        handovers?.delete(handOver);
        resolve();
      }, reject);
    });
  }
}
