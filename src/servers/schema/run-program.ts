/** The thread of a schema program: a simulation without faults, with the server and the program as its hosts. */
import { parentPort } from 'node:worker_threads';
import { isServerError } from '../../core/real-servers.js';
import type { Caveat } from '../../core/run.js';
import { withoutSecrets } from '../../core/secrets/known-secrets.js';
import { messageOf } from '../../core/values.js';
import { noteLookups, noteProbedPaths, projectFilesRead } from '../../node/loader/project-files.js';
import { simulation } from '../../node/simulation.js';
import { WALL_EPOCH_MICROS } from '../../sim/hosts/clock.js';
import { simulate } from '../../sim/simulate.js';
import { plainCase } from '../../simulation-api/discovery.js';
import type { ProgramOrder, ProgramResult } from './program.js';
import { SETUP_MICROS } from './schema.js';

const HOUR_MS = 3_600_000;
/** Of what a failed program has printed. */
const LINES_MAX = 20;

/** Added to the clock of the server. */
export const SETUP_OFFSET_MICROS = SETUP_MICROS - WALL_EPOCH_MICROS;

export interface MigratedServer<Data> {
  /** The program of its host. */
  readonly serve: () => void;
  /** Called after the run. */
  data(caveats: readonly Caveat[]): Data;
}

async function migrate<Data>(
  { path, options, host }: ProgramOrder,
  start: () => Promise<MigratedServer<Data>>,
): Promise<ProgramResult<Data>> {
  const probed = noteProbedPaths();
  const lookups = noteLookups();
  const migrated = await start();
  let printed: readonly string[] = [];
  let code: number | undefined;
  const scenario = simulation('schema', { timeoutMs: HOUR_MS }, async (sim) => {
    const server = sim.host(host, migrated.serve);
    await sim.sleep(1);
    const program = sim.host(`${host}-migration`, path, options);
    printed = program.logs;
    code = await program.finished;
    await server.stop();
  });
  const { run } = await simulate(plainCase(scenario), { scenario, faults: [] });
  if (run.verdict === 'pass' && code === 0) {
    return { data: migrated.data(run.caveats ?? []), reads: { lookups, paths: [...projectFilesRead(), ...probed] } };
  }
  const reason = run.violations[0]?.seen ?? run.reason ?? `exit code ${code}`;
  const output = withoutSecrets([`has not exited with 0: ${reason}`, ...printed.slice(-LINES_MAX)].join('\n'));
  const advice = `\nIt gets DATABASE_URL, but not the 'env' or 'ports' of the app. Give it its own, as in schema: { program, env: { DB_HOST: '${host}' } }`;
  return { problem: /ECONNREFUSED|ENOTFOUND/.test(output) ? output + advice : output };
}

function failureOf(error: unknown): ProgramResult<never> {
  return isServerError(error) ? { serverProblem: error.message } : { problem: `cannot run: ${messageOf(error)}` };
}

/** Posts the result to the thread that has started this one. */
export async function runProgram<Data>(order: ProgramOrder, start: () => Promise<MigratedServer<Data>>): Promise<void> {
  parentPort?.postMessage(await migrate(order, start).catch(failureOf));
}
