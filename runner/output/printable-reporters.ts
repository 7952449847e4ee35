/** The reporters for terminals, logs and CI systems. What they print of runs has no control characters and no line breaks of its own. */
import type { RunReporter, RunReportInput, StormReporter } from '../../reports/reporter.js';
import { fileReport, terminal } from '../../reports/terminal.js';
import { printable, printableData, printableLines } from '../../reports/text.js';
import type { Run } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { currentOrigin } from '../files/current-origin.js';

export function terminalReporter(options: Parameters<typeof terminal>[0]): RunReporter {
  const reporter = terminal({ ...options, origin: currentOrigin() });
  return {
    id: reporter.id,
    opening: (run) => reporter.opening?.(printableData(run)) ?? '',
    head: (run) => reporter.head?.(printableRun(run)) ?? '',
    upToStory: (run, trace, story) => reporter.upToStory?.(printableRun(run), printableTrace(trace), printableData(story)) ?? '',
    report: (input) => reporter.report(printableInput(input)),
  };
}

export const savedReport = (input: RunReportInput, shrinking: string): string =>
  fileReport(printableInput(input), shrinking, currentOrigin());

/** The same reporter. */
export const printableStorm = ({ id, report }: StormReporter): StormReporter => ({ id, report: (storm) => report(printableData(storm)) });

const printableInput = ({ trace, run, ...input }: RunReportInput): RunReportInput => ({
  ...printableData(input),
  run: printableRun(run),
  trace: printableTrace(trace),
});

/** A reason may have the stack of an error. */
const printableRun = ({ reason, ...others }: Run): Run => ({
  ...printableData(others),
  ...(reason === undefined ? {} : { reason: printableLines(reason) }),
});

/** The reporter itself makes the bodies of events printable. A trace is long, and most of its names are right. */
function printableTrace(trace: readonly TraceEvent[]): readonly TraceEvent[] {
  const names = new Map<string, string>();
  const shown = (name: string): string => {
    const known = names.get(name) ?? printable(name);
    names.set(name, known);
    return known;
  };
  return trace.map((event) => {
    const node = shown(event.node);
    const source = event.source === undefined ? undefined : shown(event.source);
    return node === event.node && source === event.source ? event : { ...event, node, ...(source === undefined ? {} : { source }) };
  });
}
