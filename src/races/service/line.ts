/** One outgoing connection, which a trial can hold or break. A held message delays only its own connection, as a slow network would. */
import type { RunningProcess } from '../../core/environment.js';
import type { TcpConnection, TcpHandler } from '../../core/tcp.js';
import { END_OF_HEAD, httpMessagesIn } from '../../wire/http.js';

/** A held message looks for its release by a timer of its own, so that it is sent in a turn of its process. */
export const LOOK_MS = 2;

/** Such a response may rightly be silent for any time, so it is not stalled. */
const EVENT_STREAM = /^content-type:\s*text\/event-stream/im;

export type Done = Parameters<TcpConnection['send']>[1];

export interface LineControl {
  nowMs(): number;
  isReleased(): boolean;
  /** Called when something that was held goes on. */
  onResumed(): void;
}

export class Line {
  /** The host of the program, and the one that it has connected to. */
  readonly from: string;
  readonly peer: string;
  /** When the program has closed the connection, or learned that it has failed. */
  closedMs: number | undefined;
  readonly #process: RunningProcess;
  readonly #connection: TcpConnection;
  readonly #control: LineControl;
  /** The writes of each message that waits. */
  readonly #held: (() => void)[][] = [];
  readonly #handler: TcpHandler;
  #losesReply = false;
  #losesMessage = false;

  constructor(process: RunningProcess, connection: TcpConnection, handler: TcpHandler, control: LineControl) {
    this.from = process.node;
    this.peer = connection.remote.node;
    this.#process = process;
    this.#connection = connection;
    this.#control = control;
    this.#handler = handler;

    const end = connection.end.bind(connection);
    connection.end = () => this.write(end, () => undefined);
    const data = handler.data.bind(handler);
    handler.data = (bytes) => {
      if (this.#losesReply) this.#break();
      else data(bytes);
    };
    this.#watchForClose();
  }

  get isOpen(): boolean {
    return this.closedMs === undefined && this.#process.isAlive();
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

  /** Writes now, or after what is held. The program takes a held write for sent. */
  write(send: (done: Done) => void, done: Done, bytes?: Uint8Array): void {
    if (this.#losesMessage) return done();
    if (!this.isHolding) return send(done);
    if (bytes !== undefined) this.#connection.announce(bytes);
    this.#held.at(-1)?.push(() => send(() => undefined));
    done();
  }

  holdReply(): void {
    this.#afterRelease(() => this.#control.isReleased(), this.#pause());
  }

  /** The peer acts at once, and its reply arrives so much later. */
  delayReply(ms: number): void {
    const resume = this.#pause();
    this.#process.ambient.after(ms * 1_000, () => {
      if (!this.isOpen) return;
      this.#control.onResumed();
      resume();
    });
  }

  /** The program hears nothing more from its peer, from now on or from the end of the head of an HTTP response. */
  stallReply(afterHead: boolean): void {
    const data = this.#handler.data.bind(this.#handler);
    const ended = this.#handler.ended.bind(this.#handler);
    const failed = this.#handler.failed.bind(this.#handler);
    let head = afterHead ? '' : END_OF_HEAD;
    this.#handler.ended = () => undefined;
    this.#handler.failed = () => undefined;
    this.#handler.data = (bytes) => {
      if (head.includes(END_OF_HEAD)) return;
      const before = head.length;
      head += Buffer.from(bytes).toString('latin1');
      const endAt = head.indexOf(END_OF_HEAD);
      if (endAt === -1) return data(bytes);
      if (EVENT_STREAM.test(head.slice(0, endAt))) {
        Object.assign(this.#handler, { data, ended, failed });
        return data(bytes);
      }
      // A response without a body is complete, and its connection serves the next call.
      if (httpMessagesIn(Buffer.from(head.slice(0, endAt) + END_OF_HEAD, 'latin1'), 'RESPONSE')[0]?.isComplete === true)
        this.#handler.data = data;
      data(bytes.subarray(0, endAt + END_OF_HEAD.length - before));
    };
  }

  loseReply(): void {
    this.#losesReply = true;
  }

  /** Both ends get a reset. What the program writes until it learns of that is lost. */
  drop(): void {
    this.#losesMessage = true;
    this.#process.ambient.after(LOOK_MS * 1_000, () => this.isOpen && this.#break());
  }

  /** Only the peer gets a reset, as when the program is killed and its machine runs on. */
  abandon(): void {
    this.#connection.reset();
  }

  #break(): void {
    this.#connection.reset();
    this.#handler.failed('reset');
  }

  /** Returns the function that resumes. */
  #pause(): () => void {
    const connection = this.#connection;
    const resume = connection.resume.bind(connection);
    connection.pause();
    // The socket resumes whenever it wants more data.
    connection.resume = () => undefined;
    return () => {
      connection.resume = resume;
      resume();
    };
  }

  #watchForClose(): void {
    const closing =
      <Args extends unknown[]>(original: (...args: Args) => void) =>
      (...args: Args): void => {
        this.closedMs ??= this.#control.nowMs();
        original(...args);
      };
    const connection = this.#connection;
    connection.close = closing(connection.close.bind(connection));
    connection.reset = closing(connection.reset.bind(connection));
    this.#handler.failed = closing(this.#handler.failed.bind(this.#handler));
  }

  #afterRelease(isDue: () => boolean, resume: () => void): void {
    this.#process.ambient.after(LOOK_MS * 1_000, () => {
      if (!isDue()) return this.#afterRelease(isDue, resume);
      this.#control.onResumed();
      resume();
    });
  }
}
