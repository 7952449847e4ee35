/** A stand-in for a Redis server. Unmodified clients reach it over the simulated network. */
import net from 'node:net';
import { UsageError } from '../../core/usage-error.js';
import { APPEND_ONLY, type AppendOnly, AppendOnlyFile } from './append-only-file.js';
import { currentProcess } from '../../node/process/current-process.js';
import { RedisState } from './redis-state.js';
import { Session } from './session.js';
import { checkOptions, type OptionNames } from '../../core/options.js';
import type { EventDescription } from '../../core/event-descriptions.js';
import type { Handled } from '../../simulation/simulation-events.js';
import type { HostHandle } from '../../core/hosts.js';
import type { ServerProgram } from '../../simulation/sim.js';
import { type RedisMethods, redisMethods } from './handle.js';
import { handleOf } from '../../node/net/socket-handle.js';

const PORT = 6379;
/** Characters of a command that the log shows. */
const LOGGED_MAX = 60;
/** No event of the client shows it, so reports need this one. */
const COMMAND: EventDescription<Handled> = { sentence: ({ from, body }) => `runs a command of ${from}: ${body}`, importance: 48 };

export interface RedisOptions {
  /** 6379 when left out. */
  readonly port?: number;
  /**
   * Keeps the keys on the disk of the host, for a restart. Changes are synced before they are answered (`'always'`), within a second, or never
   * (`'no'`). Without it the server begins empty.
   */
  readonly appendOnly?: AppendOnly;
}

const OPTIONS: OptionNames<RedisOptions> = { port: true, appendOnly: true };

/** Puts the keys of the file back. */
function restore(state: RedisState): void {
  const session = Session.direct(state);
  state.replay((database, commands) => {
    session.database = database;
    for (const words of commands) session.runNow(words);
  });
}

/** A program for `sim.host` that answers as a Redis server does: `sim.host('redis', redis())`. Throws UsageError for an unknown option. */
export function redis(options: RedisOptions = {}): ServerProgram<RedisMethods> {
  checkOptions('redis()', options, OPTIONS);
  const { port = PORT, appendOnly } = options;
  if (appendOnly !== undefined && !APPEND_ONLY.includes(appendOnly)) {
    throw new UsageError(`redis() has no appendOnly '${appendOnly}'; use one of '${APPEND_ONLY.join("', '")}'`);
  }
  const states = new Map<string, RedisState>();
  const program = async (): Promise<void> => {
    const process = currentProcess('redis()');
    const state = new RedisState(process, port, appendOnly === undefined ? undefined : new AppendOnlyFile(process, appendOnly));
    restore(state);
    states.set(process.platform.node, state);
    const server = net.createServer((socket) => {
      const session = new Session(
        state,
        (bytes) => void socket.write(bytes),
        () => void socket.end(),
        (words) => void server.emit('service-command', socket, words.join(' ').slice(0, LOGGED_MAX), COMMAND),
      );
      session.open();
      handleOf(socket)?.connection?.keepWritesApart();
      socket.on('data', (bytes) => session.receive(bytes));
      // A connection that broke is closed, and its client connects again.
      socket.on('error', () => undefined);
      socket.on('close', () => session.close());
    });
    server.listen(port);
  };
  const methodsOf = ({ name }: HostHandle<unknown>): RedisMethods => {
    states.delete(name);
    return redisMethods(name, () => (states.get(name)?.process.tcp.isListening() === true ? states.get(name) : undefined));
  };
  return Object.assign(program, { methodsOf });
}
