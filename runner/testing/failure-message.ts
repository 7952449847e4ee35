/** A failing simulation as the message of a test: what went wrong, what led there, and how to run it again. */
import { earlyNotice, plainFailure, plainLog } from '../../reports/plain-log.js';
import { callsText } from '../../reports/calls.js';
import { joinedCaveats } from '../../reports/caveat-lines.js';
import { originText } from '../../reports/origin.js';
import { counted, describeFault, duration, printable, timeOfDay } from '../../reports/text.js';
import type { Case, Run } from '../../src/core/run.js';
import { currentOrigin } from '../files/current-origin.js';
import { isPlainNetwork } from '../cases/plain-world.js';
import type { SeedFailure } from './check-seeds.js';
import { failedCheckOf } from '../runs/case-verdict.js';
import type { CountedCaveat } from '../runs/caveat-counts.js';
import { upgradeSentence, versionsSentence } from '../../reports/versions-text.js';
import { headlineOf, verdictText } from '../../reports/headline.js';

function caseText({ faults, network, fastMachines, timeOfDayMicros = 0, clockReadMicros = 0 }: Case, hasMessages: boolean): string {
  const parts = [faults.length === 0 ? 'no faults' : faults.map((fault) => `${fault.id} ${describeFault(fault)}`).join('; ')];
  return [
    ...parts,
    ...(timeOfDayMicros > 0 ? [`a start at ${timeOfDay(timeOfDayMicros)}`] : []),
    ...(fastMachines === true ? ['fast disks and threads'] : []),
    ...(clockReadMicros > 0 ? [`${duration(clockReadMicros)} for each read of a clock`] : []),
    ...(hasMessages && isPlainNetwork(network) ? ['every message takes 1 ms'] : []),
  ].join(', ');
}

function whichRun({ seed, file, isNearby, isFirst, tried, share }: SeedFailure): string {
  if (isFirst === true) return 'in the run before its seeds, which has no faults';
  if (file === undefined && share !== undefined && share.tried > 1)
    return `with seed ${seed}, and ${share.failing === 1 ? 'no' : share.failing - 1} more of ${share.tried} seeds`;
  if (file === undefined) return `with seed ${seed}, after ${counted(tried, 'seed')}`;
  return `with the kept case ${file}${isNearby === true ? ', on a nearby schedule' : ''}`;
}

/**
 * @param again the command that runs this seed alone.
 * @param details replace those of its assertion.
 */
export function failureMessage(name: string, failure: SeedFailure, again: string, details?: readonly string[]): string {
  const { run, unrepeated, keptState, trace, shrunk, explanation } = failure;
  const events = plainLog(run, trace, explanation && { explanation });
  const versions = versionsSentence(run);
  const upgrade = explanation && upgradeSentence(explanation);
  return [
    `${name} fails ${whichRun(failure)} (${verdictText(run)})`,
    '',
    ...(unrepeated === undefined
      ? plainFailure(run, details)
      : [...plainFailure(unrepeated, details), '', `That does not repeat: ${run.reason}.`]),
    ...(run.verdict === 'hang' ? (run.reason ?? '').split('\n').slice(1).map(printable) : []),
    ...(keptState === undefined ? [] : ['', keptState]),
    ...(versions === undefined ? [] : [`  versions   ${versions}`]),
    ...(upgrade === undefined ? [] : [`  upgrade    ${upgrade}`]),
    ...callsText(unrepeated ?? run, trace),
    ...events,
    ...(explanation?.outOfBudget === undefined ? [] : ['', explanation.outOfBudget]),
    ...(shrunk === undefined
      ? []
      : [
          '',
          `Smallest case: ${caseText(
            shrunk.case,
            trace.some(({ body }) => body.type === 'send'),
          )}`,
        ]),
    ...joinedCaveats(run.caveats).flatMap(({ text }) => ['', `Caveat: ${text}`]),
    '',
    `Version: ${originText(currentOrigin())}`,
    '',
    `Run it again: ${again}`,
  ].join('\n');
}

/** The message of a test with several failures: a list of them, and then the report of each. */
export function severalFailures(name: string, failures: readonly SeedFailure[], reports: readonly string[]): string {
  const titles = failures.map(({ run, unrepeated }, nth) => {
    const [violation] = run.violations;
    const title = violation?.finding === undefined ? headlineOf(unrepeated ?? run) : printable(violation.seen);
    const [line] = failedCheckOf(unrepeated ?? run).place?.lines ?? [];
    return `  ${nth + 1}. ${title}${line === undefined ? '' : `  (${line})`}`;
  });
  const sections = reports.flatMap((report, nth) => ['', `--- Failure ${nth + 1} of ${reports.length} ---`, '', report]);
  return [`${name} has ${failures.length} distinct failures:`, ...titles, ...sections].join('\n');
}

/** What a test prints while its report is being made. */
export const earlyMessage = (name: string, run: Run, again: string): string => `${name}: ${earlyNotice(run, again)}`;

/** What a test prints about a caveat of its passing runs. */
export const caveatMessage = (name: string, { text, runs }: CountedCaveat): string => `${name}: caveat in ${counted(runs, 'run')}: ${text}`;
