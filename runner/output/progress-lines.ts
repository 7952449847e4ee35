/** Says on stderr what a command is doing, once that has taken two seconds. It prints whole lines, which suit the log of a CI job too. */
import { printError } from './print.js';
import { ownStream } from './program-output.js';

const SILENCE_MS_MAX = 2_000;
/** Rare enough for the log of a CI job. */
const LINE_EVERY_MS = 10_000;
const LOOK_EVERY_MS = 250;
const CLEAR_LINE = '\r\u001B[K';

export const roughly = (ms: number): string => (ms < 100_000 ? `${Math.ceil(ms / 1_000)} s` : `${Math.round(ms / 60_000)} min`);

export const showsProgress = (): boolean => process.env['KELPIE_DST_PROGRESS'] !== '0';

interface ProgressOptions {
  /** The counts of a search. They have no prefix, and a terminal shows them in one line, even for a quiet command. */
  readonly isSearch?: boolean;
  /** Each new value gets a line at once. */
  readonly phase?: () => string;
}

export class ProgressLines {
  readonly #options: ProgressOptions;
  readonly #redraws: boolean;
  readonly #isQuiet: boolean;
  #describe: () => string = () => '';
  #timer: NodeJS.Timeout | undefined;
  #dueMs = 0;
  #phase: string | undefined;

  constructor(isQuiet: boolean, options: ProgressOptions = {}) {
    this.#options = options;
    this.#redraws = options.isSearch === true && process.stderr.isTTY;
    this.#isQuiet = !this.#redraws && (isQuiet || !showsProgress());
  }

  /** Replaces the work that the lines describe. Short steps add up, so the silence goes on from the earlier work. */
  doing(describe: () => string): void {
    this.#describe = describe;
    if (this.#timer !== undefined || this.#isQuiet) return;
    this.#dueMs = performance.now() + SILENCE_MS_MAX;
    this.#timer = setInterval(() => this.#show(), LOOK_EVERY_MS).unref();
    this.#show();
  }

  /** Call it before other output. */
  clear(): void {
    if (this.#redraws) ownStream(process.stderr).write(CLEAR_LINE);
  }

  /** Call it before a result is printed. */
  end(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.clear();
  }

  #show(): void {
    const { stderr } = process;
    if (this.#redraws) return void ownStream(stderr).write(CLEAR_LINE + this.#describe().slice(0, (stderr.columns || Infinity) - 1));
    const phase = this.#options.phase?.();
    if (phase === this.#phase && performance.now() < this.#dueMs) return;
    [this.#phase, this.#dueMs] = [phase, performance.now() + LINE_EVERY_MS];
    if (this.#options.isSearch === true) stderr.write(`${this.#describe()}\n`);
    else printError(this.#describe());
  }
}
