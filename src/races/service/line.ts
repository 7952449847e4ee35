/** One outgoing connection, which a trial can hold or break. A held message delays only its own connection, as a slow network would. */
import type { RunningProcess } from '../../core/environment.js';
import type { TcpConnection, TcpHandler } from '../../core/tcp.js';

/** A held message looks for its release by a timer of its own, so that the trace keeps its line and its request. */
export const LOOK_MS = 2;

export interface LineControl {
  isReleased(): boolean;
  /** Called when something that was held goes on. */
  onResumed(): void;
}

export class Line {
  readonly #process: RunningProcess;
  readonly #connection: TcpConnection;
  readonly #control: LineControl;
  /** The writes of each message that waits. */
  readonly #held: (() => void)[][] = [];
  #losesReply = false;

  constructor(process: RunningProcess, connection: TcpConnection, handler: TcpHandler, control: LineControl) {
    this.#process = process;
    this.#connection = connection;
    this.#control = control;

    const end = connection.end.bind(connection);
    connection.end = () => this.inTurn(end);
    const data = handler.data.bind(handler);
    handler.data = (bytes) => {
      if (!this.#losesReply) return data(bytes);
      connection.reset();
      handler.failed('reset');
    };
  }

  get isHolding(): boolean {
    return this.#held.length > 0;
  }

  /** Holds the next message back, and all that follows it. @param isReleased by default, whether the trial has released all */
  hold(isReleased = (): boolean => this.#control.isReleased()): void {
    if (this.#held.at(-1)?.length === 0) return;
    const writes: (() => void)[] = [];
    this.#held.push(writes);
    this.#afterRelease(
      () => isReleased() && this.#held[0] === writes,
      () => {
        this.#held.shift();
        for (const write of writes) write();
      },
    );
  }

  /** Writes now, or after what is held. */
  inTurn(write: () => void): void {
    if (this.isHolding) this.#held.at(-1)?.push(write);
    else write();
  }

  holdReply(): void {
    const connection = this.#connection;
    const resume = connection.resume.bind(connection);
    connection.pause();
    // The socket resumes whenever it wants more data.
    connection.resume = () => undefined;
    this.#afterRelease(
      () => this.#control.isReleased(),
      () => {
        connection.resume = resume;
        resume();
      },
    );
  }

  loseReply(): void {
    this.#losesReply = true;
  }

  #afterRelease(isDue: () => boolean, resume: () => void): void {
    this.#process.ambient.after(LOOK_MS * 1_000, () => {
      if (!isDue()) return this.#afterRelease(isDue, resume);
      this.#control.onResumed();
      resume();
    });
  }
}
