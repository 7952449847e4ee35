/** `races`: finds races and partial writes in a service, by comparing concurrent and interrupted requests with serial ones. */
import { racesJson } from '../races/report/races-json.js';
import type { RacesReport } from '../races/report/races-report.js';
import { summaryText } from '../races/report/races-text.js';
import { EXIT } from '../../src/core/run.js';
import { EXIT_OF_VERDICT } from '../races/report-of.js';
import { writeReport } from '../races/reporting.js';
import { printJson, printText } from '../output/print.js';
import { writeRacesPages } from '../pages/races-files.js';
import type { Command } from './command.js';
import { pageText } from './flags.js';
import { interruptible } from '../signals/interrupt.js';
import { RACES_FLAGS, RACES_HELP, type RacesArguments } from '../races/command/flags.js';
import { open, type Opened } from '../races/command/open.js';
import { requestOf } from '../races/command/request.js';
import { Search } from '../races/command/search.js';

export const racesCommand: Command<RacesArguments> = {
  flags: RACES_FLAGS,
  help: RACES_HELP,
  builder: (yargs) =>
    yargs
      .positional('file', {
        type: 'string',
        demandOption: true,
        describe: "A module that exports a description; 'init --races' writes one",
      })
      .options(RACES_FLAGS),
  handler: async (args) => {
    process.exitCode = await interruptible((signal) => races(args, signal));
  },
};

async function races(args: RacesArguments, signal: AbortSignal): Promise<number> {
  const opened = await open(requestOf(args, signal));
  try {
    const search = new Search(opened);
    const stoppedBecause = await search.run();
    if (args.confirm) await search.writeConfirmations();
    if (args['accept-all']) await search.acceptAll();
    const report = await search.report(stoppedBecause);
    await printAndWrite(report, opened, stoppedBecause === undefined ? '' : search.restText);
    opened.queued?.lost.throwIfAborted();
    return signal.aborted ? EXIT.interrupted : EXIT_OF_VERDICT[report.verdict];
  } finally {
    await opened.queued?.leave();
  }
}

/** Throws the first error of a file that could not be written, after the report. */
async function printAndWrite(report: RacesReport, { args, reporting, out }: Opened, lastLine: string): Promise<void> {
  if (args.json) printJson(racesJson(report));
  else printText(summaryText(report));
  await reporting.writes.attempt(writeReport(out, report));
  const writingPages = writeRacesPages(out, report).then((index) => {
    if (index !== undefined && !args.json && report.findings.length > 0) printText(pageText(index));
  });
  await reporting.writes.attempt(writingPages);
  if (!args.json) printText(lastLine);
  reporting.writes.throwFirst();
}
