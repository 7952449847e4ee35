/** Prints the command of a failing seed at once, so that the log has it even if the storm is killed. */
import { printError } from '../../output/print.js';
import { showsProgress } from '../../output/progress-lines.js';
import { ownStream } from '../../output/program-output.js';
import type { Failure } from './seed-result.js';

const LINES_PER_KIND_MAX = 3;
/** One check may fail with a new message in each seed. */
const LINES_PER_CHECK_MAX = 30;
const CLEAR_LINE = '\r\u001b[K';

export class FailureLog {
  readonly #commandOf: (failure: Failure) => string;
  readonly #printed: Pick<Failure, 'position' | 'verdict' | 'invariant' | 'kind'>[] = [];

  constructor(commandOf: (failure: Failure) => string) {
    this.#commandOf = commandOf;
  }

  add(failure: Failure): void {
    const { position, seed, verdict, invariant, kind, message, signature } = failure;
    const ofCheck = this.#printed.filter((one) => one.verdict === verdict && one.invariant === invariant);
    if (!showsProgress() || ofCheck.length >= LINES_PER_CHECK_MAX || ofCheck.some((one) => one.position === position)) return;
    if (ofCheck.filter((one) => one.kind === kind).length >= LINES_PER_KIND_MAX) return;
    this.#printed.push({ position, verdict, invariant, kind });
    if (process.stderr.isTTY) ownStream(process.stderr).write(CLEAR_LINE);
    printError(`seed ${seed} failed: ${(message ?? signature ?? verdict).split('\n')[0]}\n  ${this.#commandOf(failure)}`);
  }
}
