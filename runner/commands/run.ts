/** `run`: one seed, one case, one verdict. */
import { EXIT } from '../../src/core/run.js';
import type { Command } from './command.js';
import { interruptible } from '../signals/interrupt.js';
import { runOnce } from './run/first-run.js';
import { RUN_FLAGS, RUN_HELP, type RunArguments } from './run/flags.js';
import { report, writeTrace } from './run/report.js';
import { requestOf } from './run/request.js';
import { explainIfNeeded, recordAndCheck } from './run/reruns.js';

export const runCommand: Command<RunArguments> = {
  flags: RUN_FLAGS,
  help: RUN_HELP,
  builder: (yargs) => yargs.options(RUN_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => run(args, signal));
  },
};

async function run(args: RunArguments, signal: AbortSignal): Promise<number> {
  const request = await requestOf(args, signal);
  try {
    const first = await runOnce(request);
    const checked = await recordAndCheck(first, request);
    const unwritten = await writeTrace(checked, request);
    const explained = await explainIfNeeded(checked, request);
    const code = await report({ ...checked, ...explained, unwritten }, request);
    return signal.aborted ? EXIT.interrupted : code;
  } finally {
    request.early.end();
    await Promise.all(request.threads.map((thread) => thread.end()));
  }
}
