/** `run`: one seed, one case, one verdict. */
import type { Command } from './command.js';
import { interruptible } from '../signals/interrupt.js';
import { runOnce } from './run/first-run.js';
import { RUN_FLAGS, RUN_HELP, type RunArguments } from './run/flags.js';
import { report, writeTrace } from './run/report.js';
import { requestOf } from './run/request.js';
import { checkDeterminismAndTlc, explainIfNeeded, recordIfNeeded } from './run/reruns.js';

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
  const first = await runOnce(request);
  const recorded = await recordIfNeeded(first, request);
  const checked = await checkDeterminismAndTlc(recorded, request);
  const unwritten = await writeTrace(checked, request);
  const explanation = await explainIfNeeded(checked, request);
  return report({ ...checked, explanation, unwritten }, request);
}
