/** Says on stderr what a command is doing, once that has taken two seconds. It prints whole lines, which suit the log of a CI job too. */
import { printError } from './print.js';

export const SILENCE_MS_MAX = 2_000;
/** Rare enough for the log of a CI job. */
export const LINE_EVERY_MS = 10_000;

export const showsProgress = (): boolean => process.env['KELPIE_DST_PROGRESS'] !== '0';

export class ProgressLines {
  readonly #isQuiet: boolean;
  #describe: () => string = () => '';
  #timer: NodeJS.Timeout | undefined;

  constructor(isQuiet: boolean) {
    this.#isQuiet = isQuiet || !showsProgress();
  }

  /** Replaces the work that the lines describe. Short steps add up, so the silence goes on from the earlier work. */
  doing(describe: () => string): void {
    this.#describe = describe;
    if (this.#timer === undefined && !this.#isQuiet) this.#printIn(SILENCE_MS_MAX);
  }

  /** Call it before a result is printed. */
  end(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #printIn(ms: number): void {
    this.#timer = setTimeout(() => {
      printError(this.#describe());
      this.#printIn(LINE_EVERY_MS);
    }, ms).unref();
  }
}
