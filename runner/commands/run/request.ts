/** What the flags of `run` ask for, checked before anything runs. */
import { json } from '../../../reports/json.js';
import type { RunReporter } from '../../../reports/reporter.js';
import type { AskedCase } from '../../cases/asked-case.js';
import { findProject, namedBy } from '../../cases/project.js';
import { freshSeed, parseSeed } from '../../cases/seed.js';
import { printJson, printText } from '../../output/print.js';
import { terminalReporter } from '../../output/printable-reporters.js';
import { TraceFile } from '../../runs/trace-file.js';
import { noticeFallback } from '../built-in-notice.js';
import { type Debugging, debuggingOf } from '../debug-flags.js';
import { drawOptionsOf, hangTimeoutMsOf } from '../case-flags.js';
import { EarlyReport } from '../early-report.js';
import { wantsColour } from '../flags.js';
import { wantsTlc } from '../tlc-flags.js';
import type { RunArguments } from './flags.js';
import { UsageError } from '../../../src/core/usage-error.js';

export interface Request {
  readonly args: RunArguments;
  readonly asked: AskedCase;
  readonly bounds: { readonly hangTimeoutMs: number; readonly signal: AbortSignal };
  readonly debugging: Debugging | undefined;
  readonly usesTlc: boolean;
  readonly traceFile: TraceFile | undefined;
  readonly reporter: RunReporter;
  readonly print: (text: string) => void;
  readonly early: EarlyReport;
  /** What the steps have started, to be ended with the command. */
  readonly threads: { end(): Promise<void> }[];
}

export async function requestOf(args: RunArguments, signal: AbortSignal): Promise<Request> {
  if (args.hash !== undefined && args.seed === undefined) throw new UsageError('--hash belongs to a seed; add the logged --seed');
  const asked = await askedCaseOf(args);
  if (!args.explain && (args.when || args['fault-effects']))
    throw new UsageError('--when and --fault-effects need the reruns that --no-explain skips; leave one of them out');
  const hangTimeoutMs = hangTimeoutMsOf(args);
  const debugging = debuggingOf(args);
  const usesTlc = wantsTlc(args, debugging !== undefined);
  const traceFile = args.trace === undefined ? undefined : await TraceFile.probe(args.trace);
  if (args.html !== undefined) await (await import('../../pages/failure-file.js')).probePage(args.html);
  noticeFallback(asked.project, args.json);
  const reporter = args.json
    ? json
    : terminalReporter({ colour: wantsColour(args.color, process.stdout, process.env), verbose: args.verbose });
  const print = args.json ? printJson : printText;
  const early = new EarlyReport(args.json || debugging !== undefined);
  return { early, threads: [], args, asked, bounds: { hangTimeoutMs, signal }, debugging, usesTlc, traceFile, reporter, print };
}

/** Throws UsageError for a flag that is wrong, and for a module that does not compile. */
async function askedCaseOf(args: RunArguments): Promise<AskedCase> {
  return {
    project: await findProject(await namedBy(args)),
    options: drawOptionsOf(args),
    past: args.past,
    seed: args.seed === undefined ? freshSeed() : parseSeed(args.seed),
  };
}
