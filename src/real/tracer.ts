/** The Tracer port in production. Every event is one line of structured log (pino). Counters are kept in memory until `logCounters`. */
import pino, { type DestinationStream, type Logger } from 'pino';
import type { NodeId, ProgramEvent, Tracer } from '../core/ports.js';
import type { LogLevel } from './log-level.js';
import { logOutput } from './log-output.js';
import type { WithoutCredentials } from './known-credentials.js';
import { loggedError } from './logged-error.js';
import { noticeOf } from './operator-log.js';
import { eventChannel, type PublishedEvent } from './event-channel.js';

export interface LogTracerOptions {
  readonly node: NodeId;
  /** Events are logged at `debug`, except those that concern operators. */
  readonly level: LogLevel;
  /** Standard output when absent. */
  readonly destination?: DestinationStream;
  /** Gets each line. */
  readonly withoutCredentials?: WithoutCredentials;
}

/** Characters that JSON leaves as they are, and that change a terminal: control characters, line separators, directions of writing. */
const UNESCAPED = /[\u007f-\u009f\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;
const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

const TOPIC_PAUSE_MILLIS = 60_000;

export class LogTracer implements Tracer {
  readonly log: Logger;
  /** Masks the credentials that the node knows. */
  readonly withoutCredentials: WithoutCredentials;
  readonly #node: NodeId;
  readonly #counters = new Map<string, number>();
  readonly #topicsLoggedAt = new Map<string, number>();

  constructor({ node, level, destination, withoutCredentials = (line) => line }: LogTracerOptions) {
    this.#node = node;
    this.withoutCredentials = withoutCredentials;
    const options = { level, base: { node, pid: process.pid }, serializers: { err: (error: unknown) => loggedError(error) } };
    const stream = destination ?? logOutput(node);
    this.log = pino(options, { write: (line) => stream.write(withoutCredentials(line).replace(UNESCAPED, escaped)) });
  }

  emit(event: ProgramEvent, error?: string): void {
    if (eventChannel.hasSubscribers) eventChannel.publish({ node: this.#node, event, error } satisfies PublishedEvent);
    const notice = noticeOf(event);
    // In a field of its own, so that fields of the event cannot replace those of the logger.
    if (notice === undefined || this.#isRepeated(notice.topic)) this.log.debug({ event }, event.type);
    else this.log[notice.level]({ event, notice: notice.text, error }, event.type);
  }

  #isRepeated(topic: string | undefined): boolean {
    if (topic === undefined) return false;
    const now = performance.now();
    if (now - (this.#topicsLoggedAt.get(topic) ?? Number.NEGATIVE_INFINITY) < TOPIC_PAUSE_MILLIS) return true;
    this.#topicsLoggedAt.set(topic, now);
    return false;
  }

  count(name: string, amount = 1): void {
    this.#counters.set(name, (this.#counters.get(name) ?? 0) + amount);
  }

  counters(): ReadonlyMap<string, number> {
    return this.#counters;
  }

  /** Logs all counters in one line, sorted by name. */
  logCounters(): void {
    const sorted = [...this.#counters].sort(([a], [b]) => (a < b ? -1 : 1));
    this.log.info({ counters: Object.fromEntries(sorted) }, 'counters');
  }
}
