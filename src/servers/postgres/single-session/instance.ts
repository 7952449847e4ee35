/** PGlite as it is, with its one session. To start it takes seconds, so it serves one run after another, and begins each in the same state. */
import { suspendOptimising } from '../engine/compiler-flags.js';
import { drawWhenRead, type Runtime, snapshot } from './snapshot.js';

export interface PostgresInstance {
  /** Handles one message of the PostgreSQL protocol at once, and returns the answers. */
  exchange(message: Uint8Array): Uint8Array;
  /** Restores the first state. */
  putBack(): void;
}

export async function startInstance(): Promise<PostgresInstance> {
  const { PGlite } = await import('@electric-sql/pglite');
  const resume = suspendOptimising();
  const server = await PGlite.create().finally(resume);
  // JavaScript remembers a loaded library, so it must be in the first state too.
  await server.exec('do $$ begin end $$');
  const runtime = server.Module as unknown as Runtime;
  drawWhenRead(runtime);
  return { exchange: (message) => server.execProtocolRawSync(message), putBack: snapshot(runtime) };
}
