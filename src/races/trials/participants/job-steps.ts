/** Sees every step of the service during a trial of a job, including those of polling, and stops the job where the trial says. */
import type { Habits } from '../../habits.js';
import type { Message } from '../../observation.js';
import type { Line } from '../../service/line.js';
import type { Tap } from '../../service/tap.js';
import { sleep } from '../../service/waiting.js';
import { isMultiplexed } from '../../stores/lookup.js';
import { heldStepOf, type Job, orderOf } from './job-trial.js';

/** So many waiting steps go on one by one. A job may send its first step again for each item. */
export const TURNS_MAX = 6;

export class JobSteps {
  /** Without polling. */
  readonly sent: Message[] = [];
  /** Whether the periodic job has sent its first step. */
  hasBegun = false;
  /** Whether the job has reached the step at which it is held or killed. */
  isHeld = false;
  /** The number of steps that have been put in the queue, where jobs wait before they begin. */
  queued = 0;
  #released = 0;
  #isQueueOpen: boolean;
  readonly #heldStep: string | undefined;
  readonly #trial: Job;
  readonly #tap: Tap;
  readonly #habits: Habits;

  constructor(trial: Job, tap: Tap) {
    const order = orderOf(trial);
    this.#trial = trial;
    this.#tap = tap;
    this.#habits = tap.habits;
    this.#heldStep = heldStepOf(order);
    this.#isQueueOpen = order.kind === 'request-first';
    tap.habits = { ...tap.habits, background: [], occasional: [] };
    tap.onStep = (message, line) => this.#see(message, line);
  }

  /** Lets the queued steps go on, each after the job before it has had this time. */
  async releaseInTurn(ms: number): Promise<void> {
    while (this.#released < Math.min(this.queued, TURNS_MAX)) {
      this.#released++;
      await sleep(ms);
    }
    this.#isQueueOpen = false;
    this.#released = this.queued;
  }

  end(): void {
    this.#tap.onStep = undefined;
    this.#tap.habits = this.#habits;
  }

  #see(message: Message, line: Line): void {
    const { tick, waits } = this.#trial;
    const { signature } = message;
    if (!this.#isPolling(message)) this.sent.push(message);
    // Suppose both `cancel` and the job begin by selecting the order. While `cancel` is open, that statement is its own.
    if (this.#tap.openRequests > 0 && waits?.ambiguous.includes(signature) === true) return;
    this.hasBegun ||= signature === tick?.first || message.text === tick?.text;

    if (signature === this.#heldStep && !this.isHeld) {
      this.isHeld = true;
      line.hold();
    } else if (this.#isQueueOpen && this.#beginsJob(message)) {
      const place = ++this.queued;
      line.hold(() => this.#released >= place);
    }
  }

  #isPolling({ signature }: Message): boolean {
    return this.#habits.background.includes(signature);
  }

  /**
   * A relay that polls an outbox has begun its job once it has read the row, so its poll waits too. A poll of Redis does not, since requests may
   * use the same connection.
   */
  #beginsJob(message: Message): boolean {
    const { steps = [], sources = [] } = this.#trial.waits ?? {};
    if (steps.includes(message.signature)) return true;
    const isPollForWork = this.#isPolling(message) && sources.some((source) => message.reads.has(source));
    return isPollForWork && this.#released === 0 && !isMultiplexed(message);
  }
}
