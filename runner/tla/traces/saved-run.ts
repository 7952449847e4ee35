/** Tells a case file from a trace that `run --trace` wrote, and gets the events of a case by running it again. */
import type { Verdict } from '../../../src/core/run.js';
import type { TraceListener } from '../../../src/core/trace.js';
import { exploreFirst } from '../conformance/explore-first.js';
import { runCase } from '../../runs/run-case.js';
import { readSavedCase, type SavedCase } from '../../cases/saved-case.js';
import { readLines } from '../../../src/text/text-file.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { pathWord, toolCommand } from '../../../reports/shell-command.js';

/** The result of a case that was run again. */
export interface Rerun {
  readonly verdict: Verdict;
  readonly traceHash: string;
  /** The result when it was saved. */
  readonly before: { readonly verdict: Verdict; readonly traceHash: string };
}

/** The case in the file; undefined for a trace. Rejects with UsageError. @param named the module that has its scenario */
export const savedCaseIn = async (path: string, named: string | undefined): Promise<SavedCase | undefined> =>
  (await isDocument(path)) ? readSavedCase(path, named) : undefined;

/** Runs the case, and calls `take` with each event in order. Rejects with UsageError when it does not finish. */
export async function rerunCase(path: string, { file, project }: SavedCase, take: TraceListener, signal: AbortSignal): Promise<Rerun> {
  const { case: saved, expected } = file;
  await exploreFirst(signal, project.catalogue);
  const { run, trace, completed } = await runCase(saved, { ...project.workers, record: true, signal });
  if (!completed) {
    throw new UsageError(
      `the case in '${path}' does not finish, so it has no trace: verdict ${run.verdict}, ${run.reason ?? 'no reason'}; for details, run: ${toolCommand('replay', pathWord(path))}`,
    );
  }
  for (const event of trace) take(event);
  return {
    verdict: run.verdict,
    traceHash: run.traceHash,
    before: { verdict: expected.verdict, traceHash: expected.traceHash },
  };
}

/** Whether the file is a case file. A trace has an event on its first line. A case file is one JSON document, which may be on one line. */
async function isDocument(path: string): Promise<boolean> {
  try {
    for await (const line of readLines(path)) if (line.trim() !== '') return line.trim() === '{' || line.includes('"format"');
  } catch {
    // The reader of traces reports the error.
  }
  return false;
}
