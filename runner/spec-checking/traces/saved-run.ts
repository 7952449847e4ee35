/** Reads the events of a saved run: from a trace that `run --trace` wrote, or from a case file, which is run again. */
import type { Verdict } from '../../../src/core/run.js';
import type { TraceListener } from '../../../src/core/trace.js';
import { exploreFirst } from '../conformance/explore-first.js';
import { runCase } from '../../runs/run-case.js';
import { readSavedCase } from '../../cases/saved-case.js';
import { readLines } from '../../../src/real/text-file.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { readStoredTrace } from './stored-trace.js';
import { pathWord, toolCommand } from '../../../reports/shell-command.js';

/** The result of a case that was run again. */
export interface Rerun {
  readonly verdict: Verdict;
  readonly traceHash: string;
  /** The result when it was saved. */
  readonly before: { readonly verdict: Verdict; readonly traceHash: string };
}

/**
 * Calls `take` with each event in order. Resolves to the result of a case file, and to undefined for a trace. Rejects with UsageError when
 * the file is neither, and when the case cannot run or does not finish.
 */
export async function readSavedRun(path: string, take: TraceListener, signal: AbortSignal): Promise<Rerun | undefined> {
  if (!(await isDocument(path))) {
    await readStoredTrace(path, take);
    return undefined;
  }
  const { file, project } = await readSavedCase(path);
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
    for await (const line of readLines(path)) return line.trim() === '{' || line.includes('"format"');
  } catch {
    // The reader of traces reports the error.
  }
  return false;
}
