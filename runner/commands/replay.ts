/** `replay`: a saved failure again, and whether it is still there. */
import { EXIT } from '../../src/core/run.js';
import { optimiseLate } from '../../src/node/wasm-flags.js';
import { exploreFirst } from '../tla/conformance/explore-first.js';
import type { Command } from './command.js';
import { printLogs } from './debug-flags.js';
import { EarlyReport } from './early-report.js';
import { interruptible } from '../signals/interrupt.js';
import { REPLAY_FLAGS, REPLAY_HELP, type ReplayArguments } from './replay/flags.js';
import { type Recording, recordSavedFailure } from './replay/recording.js';
import { printInterrupted, printReport, writePage } from './replay/report.js';
import { requestOf } from './replay/request.js';
import { checkAndExplain, type Explained, judge, runAgain } from './replay/reruns.js';
import { withWhat } from './seed-case.js';
import { exitCodeOf } from './tlc-flags.js';
import { exitCodeBeside } from '../runs/logged-run.js';

export const replayCommand: Command<Omit<ReplayArguments, 'what'> & { readonly what: string | undefined }> = {
  flags: REPLAY_FLAGS,
  help: REPLAY_HELP,
  builder: (yargs) =>
    yargs
      .positional('what', {
        type: 'string',
        describe: "A case file of 'storm --out', the path or URL of a page, or a seed (then it runs twice, and must do the same)",
      })
      .options(REPLAY_FLAGS),
  handler: async (given) => {
    const args = withWhat('replay', given, REPLAY_HELP);
    const early = new EarlyReport(args.json || args.debug);
    process.exitCode = await interruptible((signal) => replay(args, signal, early)).finally(() => early.end());
  },
};

async function replay(args: ReplayArguments, signal: AbortSignal, early: EarlyReport): Promise<number> {
  optimiseLate();
  const request = await requestOf(args, signal, early);
  let recording: Recording | undefined;
  try {
    await exploreFirst(signal, request.before.project.catalogue);
    recording = await recordSavedFailure(request);
    const again = await runAgain(request, recording);
    const judged = await judge(again, request);
    const explained = await checkAndExplain(judged, request, recording);
    await writePage(explained, request);
    const isPass = explained.outcome.run.verdict === 'pass';
    if (args.logs && isPass) printLogs(again.own, args.json);
    await printReport(explained, request);
    if (args.logs && !isPass) printLogs(again.own, args.json);
    return signal.aborted ? EXIT.interrupted : exitCodeBeside(explained.replayed.logged, exitCodeOfReplay(explained));
  } catch (error) {
    const known = recording?.outcome ?? request.before.first;
    if (signal.aborted && !args.json && known !== undefined && known.run.verdict !== 'pass') printInterrupted(known, request);
    throw error;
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
