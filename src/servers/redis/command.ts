/** What a command is. `commands/` has one file for each family, and `commands/index.ts` the table of all. */
import type { Arguments } from './arguments.js';
import type { Keyspace } from './keyspace.js';
import { OK, type Reply } from './reply.js';
import type { RedisState } from './redis-state.js';
import type { Connection } from './connection.js';

export interface Call {
  readonly args: Arguments;
  readonly db: Keyspace;
  readonly session: Connection;
  readonly state: RedisState;
  /**
   * Answers now with `attempt()`, or later, when one of the keys has changed and `attempt` returns something. Transactions and scripts never
   * wait: there it answers `nothing`. After the timeout it answers `late()`, or no array.
   */
  waitFor(
    keys: readonly string[],
    timeoutMs: number,
    attempt: () => Reply | undefined,
    nothing?: Reply,
    late?: () => Reply,
  ): Reply | typeof WAITING;
}

/** Returned by a command that answers later, or not at all. */
export const WAITING: unique symbol = Symbol('waiting');

export interface Command {
  /** The number of words with the name of the command. A negative one is the least number. */
  readonly arity: number;
  /** Of a command whose second word says what it does. */
  readonly parts?: Commands;
  run(call: Call): Reply | typeof WAITING;
}

export type Commands = Readonly<Record<string, Command>>;

export const command = (arity: number, run: Command['run']): Command => ({ arity, run });

/** A command such as `CLIENT`, whose second word says what it does. The arity of a part counts both words. */
export const container = (parts: Commands): Command => ({ arity: -2, parts, run: () => OK });
