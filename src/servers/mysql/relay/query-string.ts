/**
 * A query string with several statements. The server gets them one at a time, so that other sessions can run between them, and the client
 * gets one response, as if the server had divided the string.
 */
import type { Random } from '../../../core/ports.js';
import { randomOf } from '../../../sim/random.js';
import type { Pause } from '../../../wire/protocol.js';
import type { Moment } from '../../lockstep/relay.js';
import { STATUS } from '../packets.js';
import { failureOf, type Response, type Result, withStatus } from './results.js';
import type { Statement } from './statement.js';

/** One in so many gaps takes one of these times, if there are other sessions. */
const DELAY = { gaps: 3, ms: [0.25, 1, 4, 16] };
const DELAYS_MAX = 8;
/** A syntax error, and an empty statement. */
const UNPARSED = [1_064, 1_065];
/** These can have a syntax error after they have had an effect. */
const RUNS_OTHER_SQL = /^(?:call|execute)\b/i;

interface Timing {
  /** The indexes of the statements before which another session can make a difference. */
  readonly gaps: readonly number[];
  readonly pause: Pause | undefined;
  /** Whether each statement delays its commit. */
  readonly isOverlapping: boolean;
  readonly moment: Moment;
}

export class QueryString {
  readonly isOverlapping: boolean;
  readonly #timing: Timing;
  readonly #random: Random;
  readonly #results: Result[] = [];
  #statements: readonly string[];
  /** How many of them have succeeded. */
  #done = 0;
  #delays = 0;

  constructor(statements: readonly string[], timing: Timing) {
    this.isOverlapping = timing.isOverlapping;
    this.#statements = statements;
    this.#timing = timing;
    this.#random = randomOf(timing.moment.random);
  }

  get hasBegun(): boolean {
    return this.#done > 0;
  }

  /** The statement that runs, or that is to run, without the semicolon that divides it from the next. */
  get current(): string {
    const statement = this.#statements[this.#done] ?? '';
    return this.following === undefined ? statement : statement.slice(0, -1);
  }

  get following(): string | undefined {
    return this.#statements[this.#done + 1];
  }

  /**
   * If the server could not parse the statement, it gets it again with the rest of the string. So the server decides what a semicolon
   * means where that is in doubt, and its error quotes what it would quote. Returns whether that is so.
   */
  joinsRest({ code }: Statement, response: Response): boolean {
    const isUnparsed = UNPARSED.includes(failureOf(response)?.errno ?? 0) && !RUNS_OTHER_SQL.test(code);
    if (!isUnparsed || this.following === undefined) return false;
    this.#statements = [...this.#statements.slice(0, this.#done), this.#statements.slice(this.#done).join('')];
    return true;
  }

  /** Takes the response to the current statement. Returns that to the whole string after the last one, or after an error. */
  end(response: Response): Response | undefined {
    if (this.following === undefined || failureOf(response) !== undefined)
      return { ...response, results: [...this.#results, ...response.results] };
    this.#results.push(...withStatus(response, (status) => status | STATUS.moreResults).results);
    this.#done++;
    return undefined;
  }

  /** How long others run before the current statement. */
  delayMs(hasOthers: boolean): number {
    const { gaps, pause } = this.#timing;
    if (pause?.before === this.#done) return pause.ms;
    if (!hasOthers || this.#delays >= DELAYS_MAX || !gaps.includes(this.#done) || !this.#random.chance(1, DELAY.gaps)) return 0;
    this.#delays++;
    return this.#random.pick(DELAY.ms);
  }
}
