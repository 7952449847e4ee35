/** PostgreSQL servers of this thread. To start one takes seconds, so each serves one run after another, and begins each in the same state. */
import type { PGlite } from '@electric-sql/pglite';
import { UsageError } from '../../core/usage-error.js';
import { currentProcess } from '../../node/process/current-process.js';
import { afterRun, beginRun } from '../../node/previous-run.js';
import { drawWhenRead, type Runtime, snapshot } from './snapshot.js';

export interface PostgresInstance {
  /** Handles one message of the PostgreSQL protocol at once, and returns the answers. */
  exchange(message: Uint8Array): Uint8Array;
}

interface Started extends PostgresInstance {
  readonly putBack: () => void;
}

const PACKAGE = '@electric-sql/pglite';

const free: Started[] = [];

async function load(): Promise<typeof import('@electric-sql/pglite')> {
  try {
    return await import('@electric-sql/pglite');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new UsageError(`postgres() needs the package ${PACKAGE}, which is not installed: npm install --save-dev ${PACKAGE}`);
  }
}

async function start(): Promise<Started> {
  const { PGlite: Server } = await load();
  const server: PGlite = await Server.create();
  const runtime = server.Module as unknown as Runtime;
  drawWhenRead(runtime);
  return { exchange: (message) => server.execProtocolRawSync(message), putBack: snapshot(runtime) };
}

/** A server in its first state, for the rest of this run. */
export async function postgresInstance(): Promise<PostgresInstance> {
  const { ambient, names: run } = currentProcess('postgres()');
  // The servers of the previous run are free then.
  beginRun(run);
  // Waiting is a step of the run. So a run that finds a free server waits too, and has the trace of the run that started it.
  const instance = await ambient.inRealTime?.(async () => free.pop() ?? start());
  if (instance === undefined) throw new Error('this simulation cannot wait for real work');
  afterRun(run, () => {
    instance.putBack();
    free.push(instance);
  });
  return instance;
}
