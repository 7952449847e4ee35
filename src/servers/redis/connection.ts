/** A connection as commands and the other connections see it. `session.ts` implements it. */
import type { Protocol, Reply } from './reply.js';
import type { WatchedKeys } from './watched-keys.js';

export interface Connection {
  readonly id: number;
  readonly watched: WatchedKeys;
  readonly channels: Set<string>;
  readonly patterns: Set<string>;
  readonly isSubscribed: boolean;
  protocol: Protocol;
  name: string;
  database: number;
  /** Commands between MULTI and EXEC. */
  queued: object[] | undefined;
  answer(reply: Reply): void;
  push(reply: Reply): void;
  runNow(words: readonly string[]): Reply;
  execute(): Reply;
  discard(): void;
  reset(): Reply;
  end(): void;
}
