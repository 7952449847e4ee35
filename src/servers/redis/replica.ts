/** A replica that lags. It is the list of the writes that have reached it, and a server that takes over repeats them. */
import type { RunningProcess } from '../../core/environment.js';
import { describeEvent, type EventDescription } from '../../core/event-descriptions.js';
import type { AppendedCommands, CommandLog } from './append-only-file.js';

/** Characters of a lost command that a report shows. */
const SHOWN_MAX = 60;

const FAILOVER: EventDescription<{ readonly lost: number; readonly first: string }> = {
  sentence: ({ lost, first }) =>
    lost === 0
      ? 'fails over to its replica, which has every write'
      : `fails over to its replica, which lacks the last writes (${lost}), from: ${first}`,
  importance: 80,
};

/** Outlives the processes of its host. */
export class Replica implements CommandLog {
  readonly #lagMicrosMax: number;
  readonly #writes: AppendedCommands[] = [];
  #received = 0;
  #primary: RunningProcess | undefined;
  #caughtUp: () => void = () => undefined;

  constructor(lagMs: number) {
    this.#lagMicrosMax = Math.round(lagMs * 1_000);
  }

  /** How many writes the primary has made, and how many the replica has. */
  get progress(): { readonly written: number; readonly received: number } {
    return { written: this.#writes.length, received: this.#received };
  }

  /** A process becomes the primary. What its predecessor has not replicated is lost. */
  promote(process: RunningProcess, caughtUp: () => void): void {
    const lost = this.#writes.splice(this.#received);
    if (this.#primary !== undefined) {
      const event = { type: 'redis.failover', lost: lost.length, first: lost[0]?.commands[0]?.join(' ').slice(0, SHOWN_MAX) ?? '' };
      describeEvent(event, FAILOVER);
      process.platform.tracer.emit(event);
    }
    this.#primary = process;
    this.#caughtUp = caughtUp;
  }

  read(): readonly AppendedCommands[] {
    return this.#writes;
  }

  append(commands: AppendedCommands): void {
    const ambient = this.#primary?.ambient;
    if (this.#writes.push(commands) > this.#received + 1 || ambient === undefined) return;
    ambient.after(ambient.random.between(0, this.#lagMicrosMax), () => {
      this.flush();
      this.#caughtUp();
    });
  }

  flush(): void {
    this.#received = this.#writes.length;
  }
}
