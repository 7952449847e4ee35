/** `storm`: runs many seeds on worker threads and groups their failures. */
import { EXIT } from '../../src/core/run.js';
import { exitCodeOf } from '../campaigns/storm/tally.js';
import { FOR_STORMS } from '../runs/engine-flags.js';
import { WatchedPool } from '../runs/watched-pool.js';
import type { Command } from './command.js';
import { interruptible } from '../signals/interrupt.js';
import { beginOrResume, type Begun, joinIfShared } from './storm/begin.js';
import { type Examined, examineIfNeeded } from './storm/examine.js';
import { STORM_FLAGS, STORM_HELP, type StormArguments } from './storm/flags.js';
import { printContinuation, printReport, reportOf, saveReport } from './storm/report.js';
import { requestOf } from './storm/request.js';
import { runSeeds } from './storm/seeds.js';

export const stormCommand: Command<StormArguments> = {
  flags: STORM_FLAGS,
  help: STORM_HELP,
  builder: (yargs) => yargs.options(STORM_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => storm(args, signal));
  },
};

async function storm(args: StormArguments, signal: AbortSignal): Promise<number> {
  const request = await requestOf(args, signal);
  const joined = await joinIfShared(request);
  try {
    const begun = await beginOrResume(joined);
    const examined = await runAndExamine(begun);
    const report = reportOf(examined, begun);
    await printReport(report, examined, begun);
    await saveReport(report, begun);
    printContinuation(report, begun);
    const code = signal.aborted ? EXIT.interrupted : exitCodeOf(report);
    // The results are printed and saved by now.
    joined.shared?.lost.throwIfAborted();
    return code;
  } finally {
    await joined.shared?.leave();
  }
}

/** The seeds and all reruns share their threads. */
async function runAndExamine(begun: Begun): Promise<Examined> {
  const pool = new WatchedPool({ workers: begun.workers, signal: begun.ends }, FOR_STORMS);
  try {
    const ran = await runSeeds(begun, pool);
    return await examineIfNeeded(ran, begun, pool);
  } finally {
    begun.store?.close();
    await pool.end();
  }
}
