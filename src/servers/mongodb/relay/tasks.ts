/** The commands that have paused, and the simulated timers on which they go on or give up. */
import type { Party } from '../../lockstep/relay.js';
import type { Reply } from '../commands.js';
import { errorReply } from './replies.js';
import type { Pause, Work } from './work.js';

/** Between the search of an upsert and its insert. All gaps end together, so upserts that have met once stay in step. */
const GAP_MS = { usual: 0.2, overlapping: 10 };
const GAP_TIMER = 'gap';

export interface Task {
  readonly work: Work;
  /** Its `maxTimeMS`, or 0. Only a wait takes simulated time. */
  readonly limitMs: number;
  /** Called when it begins to wait for the first time. */
  onWait(blockers: readonly Party[]): void;
  onEnd(reply: Reply): void;
}

interface Paused {
  readonly timer: string;
  readonly pause: Pause;
  readonly hasWaited: boolean;
}

export class Tasks {
  /** Whether the next gap is a long one. */
  isOverlapping = false;
  /** In the order of their arrival. */
  readonly #paused = new Map<Task, Paused>();
  #count = 0;

  get timers(): Readonly<Record<string, number>> {
    const gapMs = this.isOverlapping ? GAP_MS.overlapping : GAP_MS.usual;
    const timers = [...this.#paused].flatMap(([{ limitMs }, { timer, pause }]): [string, number][] => {
      if (pause.kind === 'gap') return [[GAP_TIMER, gapMs]];
      return limitMs > 0 ? [[timer, limitMs]] : [];
    });
    return Object.fromEntries(timers);
  }

  isClaimed(namespace: string): boolean {
    return [...this.#paused.values()].some(({ pause }) => pause.kind === 'wait' && pause.claims?.includes(namespace) === true);
  }

  /** Runs it until it ends or pauses. */
  async advance(task: Task): Promise<void> {
    const step = await task.work.next();
    if (step.done === true) return this.#end(task, step.value);
    const pause = step.value;
    const { timer = `limit ${++this.#count}`, hasWaited = false } = this.#paused.get(task) ?? {};
    if (pause.kind === 'wait' && !hasWaited) task.onWait(pause.blockers);
    this.#paused.set(task, { timer, pause, hasWaited: hasWaited || pause.kind === 'wait' });
  }

  async resume(kind: Pause['kind']): Promise<void> {
    const due = [...this.#paused].filter(([, { pause }]) => pause.kind === kind);
    for (const [task] of due) await this.advance(task);
  }

  async expire(timer: string): Promise<void> {
    if (timer === GAP_TIMER) {
      this.isOverlapping = false;
      return this.resume('gap');
    }
    const [task] = [...this.#paused].find(([, paused]) => paused.timer === timer) ?? [];
    if (task === undefined) return;
    this.#end(task, errorReply('MaxTimeMSExpired', 'operation exceeded time limit'));
    // Others may have queued behind it.
    await this.resume('wait');
  }

  clear(): void {
    this.#paused.clear();
  }

  #end(task: Task, reply: Reply): void {
    this.#paused.delete(task);
    task.onEnd(reply);
  }
}
