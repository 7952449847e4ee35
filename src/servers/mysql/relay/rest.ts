/** Waits until the server is at rest: every statement has its response, or provably waits. */
import { resolvesWithin, until } from '../../lockstep/private-server.js';
import type { Connection } from './connection.js';
import type { Response } from './results.js';
import { deadlockIn, type Edge, readWaits } from './waits.js';

/** How long a statement may run before the relay asks why. It only saves work. */
const QUICK_MS = { contended: 1, alone: 25 };
/** InnoDB looks for deadlocks as soon as a wait begins. After this time, it has overlooked the cycle. */
const OVERLOOKED_MS = 500;

/** A command that the server has got. */
export class Running {
  readonly thread: number;
  /** Rejects if the connection closes. */
  readonly ended: Promise<Response>;
  response: Response | undefined;
  /** What it waited for when the server was last at rest. */
  wait: Edge | undefined;

  constructor(thread: number, responding: Promise<Response>) {
    this.thread = thread;
    this.ended = responding.then((response) => (this.response = response));
    this.ended.catch(() => undefined);
  }

  beganWait(wait: Edge): void {
    this.wait = wait;
  }

  /** The relay has ended its wait. */
  goesOn(): void {
    this.wait = undefined;
  }
}

export interface Rest {
  readonly edges: readonly Edge[];
  /** Whether only real time has shown that the server leaves a cycle of waits alone. */
  readonly hasOverlookedCycle: boolean;
}

/** @param mayWait whether another session is known to hold locks */
export function atRest(admin: Connection, all: readonly Running[], mayWait: boolean): Promise<Rest> {
  const open = (): readonly Running[] => all.filter(({ response }) => response === undefined);
  let previous = '';
  let equalSinceMs = 0;
  let isProgressing = all.filter(({ wait }) => wait === undefined);

  return until('answered, and has begun no known kind of wait,', async (): Promise<Rest | undefined> => {
    const responses = Promise.all(isProgressing.map(({ ended }) => ended));
    await resolvesWithin(responses, mayWait ? QUICK_MS.contended : QUICK_MS.alone);
    const threads = open().map(({ thread }) => thread);
    if (threads.length === 0) return { edges: [], hasOverlookedCycle: false };

    const edges = await readWaits(admin, threads);
    isProgressing = open().filter(({ thread }) => !edges.some(({ waiter }) => waiter === thread));
    const reading = JSON.stringify([threads, edges]);
    const isRepeated = reading === previous && open().length === threads.length;
    if (!isRepeated) equalSinceMs = Date.now();
    previous = reading;
    if (!isRepeated || isProgressing.length > 0) return undefined;

    const deadlock = deadlockIn(edges);
    const hasOverlookedCycle = deadlock === 'perhaps' && Date.now() - equalSinceMs > OVERLOOKED_MS;
    return deadlock === 'none' || hasOverlookedCycle ? { edges, hasOverlookedCycle } : undefined;
  });
}
