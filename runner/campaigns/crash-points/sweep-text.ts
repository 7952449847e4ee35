/** Reports a sweep at the terminal: what it tried, what it left out, and its result. */
import { joinedCaveats } from '../../../reports/caveat-lines.js';
import { counted, duration, folded, grouped } from '../../../reports/text.js';
import type { Sweep, SweepReport } from './crash-points.js';

const WIDTH = 110;
const LABEL_WIDTH = 11;

const pointsText = ({ crashPoints: { tried, total } }: SweepReport): string => `${grouped(tried)} of ${grouped(total)} crash points tried`;

export const progressText = (report: SweepReport): string =>
  `${pointsText(report)}, ${counted(report.pairs.tried, 'pair')}, ${counted(report.runs, 'run')}`;

/** @param isBuiltIn the user cannot change the scenario, so the text names none of its options. */
export function sweepText(report: SweepReport, sweep: Sweep, wallMs: number, isBuiltIn: boolean): string {
  const { scenario, bug, seed } = sweep.run;
  const subject = bug === undefined ? scenario : `${scenario} with ${bug}`;
  const rows: readonly (readonly [string, readonly string[]])[] = [
    ['faults', report.crashPoints.total === 0 ? [] : triedLines(report, sweep)],
    ['not tried', report.crashPoints.total === 0 ? [] : notTriedLines(report, sweep, isBuiltIn)],
    ['caveat', joinedCaveats(report.caveats).map(({ text, runs }) => `in ${counted(runs, 'run')}: ${text}`)],
    ['result', [resultText(report, sweep, isBuiltIn)]],
  ];
  const lines = rows.flatMap(([label, texts]) =>
    texts.flatMap((text) => folded(text, WIDTH)).map((line, at) => `  ${(at === 0 ? label : '').padEnd(LABEL_WIDTH)}${line}`),
  );
  return `explored ${subject}, seed ${seed}: ${pointsText(report)}, ${counted(report.runs, 'run')} in ${(wallMs / 1_000).toFixed(1)} s\n${lines.join('\n')}\n`;
}

function triedLines({ steps, pairs, outagesMicros }: SweepReport, { servers, actions }: Sweep): readonly string[] {
  const { tried, total, recoverySteps, recoveryStepsTried } = pairs;
  const recovery = recoverySteps === 0 ? '' : `, at ${recoveryStepsTried} of ${counted(recoverySteps, 'step')} seen only after a fault`;
  return [
    `${actions.join(', ')} on ${servers.join(', ')}, with ${counted(steps, 'distinct step')}`,
    `outages of ${outagesMicros.map(duration).join(', ')}`,
    ...(tried === 0 ? [] : [`${grouped(tried)} of ${grouped(total)} pairs of faults${recovery}`]),
  ];
}

function notTriedLines(
  { notTried, pairs, crashPoints: { tried, total } }: SweepReport,
  { downMax }: Sweep,
  isBuiltIn: boolean,
): readonly string[] {
  const { occurrences, overBudget, stepsOutsideChaos, hosts, timeoutMicros } = notTried;
  const lines: readonly (readonly [boolean, string])[] = [
    [occurrences > 0, `${counted(occurrences, 'further occurrence')} of repeating steps (--occurrences)`],
    [tried + overBudget < total, `${counted(total - tried - overBudget, 'crash point')}, or not with every fault`],
    [pairs.tried === 0, 'pairs of faults (--pairs)'],
    [pairs.tried > 0 && pairs.tried < pairs.total, `${grouped(pairs.total - pairs.tried)} further pairs (--pairs)`],
    [
      overBudget > 0,
      `${counted(overBudget, 'crash point')} at which the simulation itself has ${counted(downMax, 'host')} down${isBuiltIn ? '' : ' (crashesMax)'}`,
    ],
    [stepsOutsideChaos > 0, `${counted(stepsOutsideChaos, 'step')} before or after the chaos phase`],
    [hosts.length > 0, `faults aimed at ${hosts.join(', ')}: clients, outside services, or started only after a fault`],
    [timeoutMicros !== null, `an outage longer than the timeout of ${duration(timeoutMicros ?? 0)}`],
    [true, 'three faults in a run, other kinds of faults, other schedules and other seeds; a storm samples these'],
  ];
  return lines.filter(([applies]) => applies).map(([, text]) => text);
}

function resultText({ cutShort, failure, crashPoints }: SweepReport, { servers, downMax, run }: Sweep, isBuiltIn: boolean): string {
  switch (cutShort) {
    case undefined:
      return 'no failure found';
    case 'failure':
      return `a run with ${counted(failure?.case.faults.length ?? 0, 'fault')} failed, and the search ended there`;
    case 'fails-without-faults':
      return 'the run fails without any fault, so no crash point was tried; fix that failure first';
    case 'no-crash-points':
      if (servers.length === 0) return 'nothing was tested: there is no server; hosts whose program ends are clients, and get no faults';
      if (downMax === 0 || crashPoints.total > 0)
        return isBuiltIn
          ? 'nothing was tested: this scenario lets no further server go down; choose another with --scenario'
          : `nothing was tested: crashesMax is ${downMax}, which lets no further server go down; raise it`;
      return `nothing was tested: no message, disk write or timer of ${servers.join(', ')} was seen; add a client that sends requests`;
    case 'not-repeatable':
      return 'undecided: a run did not reach a step that an earlier one had; the program probably keeps state between runs, such as a variable of a module';
    case 'timeout':
      return `undecided: without faults the simulation takes longer than ${duration(run.chaosMicros)}, and later steps were not tried${isBuiltIn ? '' : '; raise its timeoutMs (in a scenario, chaosMicros)'}`;
    case 'runs':
      return 'no failure found before the search reached its bound on runs; --runs raises it';
    case 'interrupted':
      return 'no failure found before the search was interrupted';
  }
}
