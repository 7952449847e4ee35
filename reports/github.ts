/** Reports a storm as annotations of GitHub Actions, which its runner reads from the log of a step (workflow commands). */
import { causeLines, isOpen, listedGroups, printedCommand, groupScenarios } from './failure-groups.js';
import type { StormReporter } from './reporter.js';
import { originText } from './origin.js';
import { failingGapsOf, failsCoverage, gapsOf } from './storm-report.js';
import { counted } from './text.js';

/** GitHub shows ten errors for each step. */
const ANNOTATIONS_MAX = 10;

export const github: StormReporter = {
  id: 'github',
  report(storm) {
    const { coverage, origin } = storm;
    const version = origin === undefined ? '' : ` with ${originText(origin)}`;
    const lines = listedGroups(storm)
      .filter(isOpen)
      .slice(0, ANNOTATIONS_MAX)
      .map((group) => {
        const { message, count } = group;
        const details = [`${counted(count, 'failing seed')}${version}`, printedCommand(group), ...causeLines(group)];
        return annotation('error', `${groupScenarios(group)}: ${message}`, details.join('\n'));
      });
    const missed = failsCoverage(storm) ? failingGapsOf(storm) : gapsOf(storm);
    if (missed.length > 0)
      lines.push(
        annotation(failsCoverage(storm) ? 'error' : 'notice', 'not covered by this storm', `${missed.join('\n')}\n${coverage.rule}`),
      );
    return lines.join('');
  },
};

function annotation(level: 'error' | 'notice', title: string, message: string): string {
  const property = data(title).replaceAll(':', '%3A').replaceAll(',', '%2C');
  return `::${level} title=${property}::${data(message)}\n`;
}

/** A workflow command is one line, so line breaks are escaped. */
const data = (text: string): string => text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
