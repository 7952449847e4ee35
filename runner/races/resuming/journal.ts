/**
 * The course of a search follows from the results of its runs, and from its looks at the budget. With both from a journal, a second command
 * comes to the place where the first one stopped without simulating, and has the same knowledge there.
 */
import { createHash } from 'node:crypto';
import { canonical } from '../../../src/core/trace.js';
import type { Plan } from '../../../src/races/plan.js';
import type { WarmPlayed } from '../../../src/races/scenario.js';
import type { Order, Recorded } from '../running/order.js';
import type { Warm } from '../running/warm-channel.js';
import type { JournalFile } from './journal-file.js';

export class Journal {
  /** When this command got its first new result. Undefined while it only repeats the earlier ones. */
  newSinceMs: number | undefined;
  readonly file: JournalFile;
  readonly #beforeResult: () => void;
  #looks = 0;

  /** @param beforeResult called before a new result is stored */
  constructor(file: JournalFile, beforeResult = (): void => undefined) {
    this.#beforeResult = beforeResult;
    this.file = file;
  }

  async remembered<T>(key: string, make: () => Promise<T>, onKnown?: () => void): Promise<T> {
    const known = this.file.get<T>(key);
    if (known !== undefined) {
      onKnown?.();
      return known.value;
    }
    const value = await make();
    this.#beforeResult();
    this.file.add(key, value);
    this.newSinceMs ??= performance.now();
    return value;
  }

  /** The run that saves a finding is always made, so that its case comes from this command. */
  cold(order: Order, execute: () => Promise<Recorded>, onKnown: () => void): Promise<Recorded> {
    return order.baselines === undefined ? this.remembered(canonical(order.run), execute, onKnown) : execute();
  }

  /** A result depends on all plans before it. So at the first unknown one, the service starts and plays those again. */
  warm({ run }: Order, start: () => Warm): Warm {
    const history = createHash('sha256').update(canonical(run));
    const unplayed: Plan[] = [];
    let live: Warm | undefined;
    const keyAfter = (step: string): string => history.update(step).copy().digest('hex');
    const caughtUp = async (): Promise<{ readonly warm: Warm; readonly last: WarmPlayed | undefined }> => {
      const isNew = live === undefined;
      live ??= start();
      let last = isNew ? await live.result() : undefined;
      for (const plan of unplayed.splice(0)) last = await live.play(plan);
      return { warm: live, last };
    };
    const resultAfter = (step: string): Promise<WarmPlayed | undefined> =>
      this.remembered(keyAfter(step), async () => (await caughtUp()).last);
    return {
      result: () => resultAfter('start'),
      play(plan) {
        unplayed.push(plan);
        return resultAfter(canonical(plan));
      },
      end: async () => {
        const ended = await this.remembered(keyAfter('end'), async () => (await caughtUp()).warm.end());
        await live?.end();
        return ended;
      },
    };
  }

  /** The part of the budget that had passed when the search first came here. */
  spent(now: number): number {
    const key = `budget ${this.#looks++}`;
    const known = this.file.get<number>(key);
    if (known === undefined) this.file.add(key, now);
    return known?.value ?? now;
  }
}
