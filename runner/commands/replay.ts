/** `replay`: a saved failure again, and whether it is still there. */
import { EXIT } from '../../src/core/run.js';
import { optimiseLate } from '../../src/servers/postgres/engine/compiler-flags.js';
import { exploreFirst } from '../spec-checking/conformance/explore-first.js';
import type { Command } from './command.js';
import { interruptible } from '../signals/interrupt.js';
import { REPLAY_FLAGS, REPLAY_HELP, type ReplayArguments } from './replay/flags.js';
import { recordSavedFailure } from './replay/recording.js';
import { printReport, writePage } from './replay/report.js';
import { requestOf } from './replay/request.js';
import { checkAndExplain, type Explained, judge, runAgain } from './replay/reruns.js';
import { exitCodeOf } from './tlc-flags.js';
import { exitCodeBeside } from '../runs/logged-run.js';

export const replayCommand: Command<ReplayArguments> = {
  flags: REPLAY_FLAGS,
  help: REPLAY_HELP,
  builder: (yargs) =>
    yargs
      .positional('what', {
        type: 'string',
        demandOption: true,
        describe: "A case file of 'storm --out', or a seed (then it runs twice, and must do the same)",
      })
      .options(REPLAY_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => replay(args, signal));
  },
};

async function replay(args: ReplayArguments, signal: AbortSignal): Promise<number> {
  optimiseLate();
  const request = await requestOf(args, signal);
  await exploreFirst(signal, request.before.project.catalogue);
  const recording = await recordSavedFailure(request);
  try {
    const again = await runAgain(request, recording);
    const judged = await judge(again, request);
    const explained = await checkAndExplain(judged, request, recording);
    await writePage(explained, request);
    await printReport(explained, request);
    return exitCodeBeside(explained.replayed.logged, exitCodeOfReplay(explained));
  } finally {
    await recording?.explainer?.end();
  }
}

function exitCodeOfReplay({ replayed, isNearby, isNondeterministic, outcome, tlc }: Explained): number {
  if (replayed.outcome === 'unknown') return EXIT.undecided;
  // A nearby case that fails only once is no pass either.
  if (isNearby) return EXIT.bug;
  if ((replayed.outcome === 'drifted' && outcome.run.verdict !== 'pass') || isNondeterministic) return EXIT.bug;
  return exitCodeOf(outcome.run, tlc);
}
