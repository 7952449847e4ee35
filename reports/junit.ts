/** Reports a storm as JUnit XML, which most CI systems show: a test case for each scenario, and one for the coverage. */
import type { StormReporter } from './reporter.js';
import { failingGapsOf, failsCoverage, type StormReport, whyUndecided } from './storm-report.js';
import { counted } from './text.js';

export const junit: StormReporter = {
  id: 'junit',
  report: (storm) => junitSuite('storm', [...scenarioCases(storm), coverageCase(storm), ...undecidedCases(storm)], storm.wallMs),
};

export function junitSuite(command: string, cases: readonly TestCase[], wallMs: number): string {
  const failures = cases.filter(({ failure }) => failure !== undefined).length;
  const seconds = (wallMs / 1_000).toFixed(3);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    '<testsuites>',
    `  <testsuite name="kelpie-dst ${command}" tests="${cases.length}" failures="${failures}" errors="0" skipped="0" time="${seconds}">`,
    ...cases.flatMap((one) => caseLines(command, one)),
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

interface TestCase {
  readonly name: string;
  readonly failure: { readonly message: string; readonly text: string } | undefined;
}

function scenarioCases({ scenarios, failures }: StormReport): TestCase[] {
  return scenarios.map(({ id, seeds, failed }) => ({
    name: id,
    failure:
      failed === 0
        ? undefined
        : {
            message: `${failed} of ${counted(seeds, 'seed')} failed`,
            text: failures
              .filter(({ scenario }) => scenario === id)
              .map(({ signature, message = signature, count, reproduce }) => `${message}\n  ${counted(count, 'seed')}\n  ${reproduce}`)
              .join('\n\n'),
          },
  }));
}

function undecidedCases(storm: StormReport): TestCase[] {
  const message = whyUndecided(storm);
  return message === undefined ? [] : [{ name: 'the storm has results', failure: { message, text: message } }];
}

function coverageCase(storm: StormReport): TestCase {
  const failure = failsCoverage(storm) ? { message: storm.coverage.rule, text: failingGapsOf(storm).join('\n') } : undefined;
  return { name: 'every fault fires and every coverage goal is reached', failure };
}

function caseLines(command: string, { name, failure }: TestCase): string[] {
  const head = `    <testcase classname="${command}" name="${escaped(name)}"`;
  if (failure === undefined) return [`${head}/>`];
  return [`${head}>`, `      <failure message="${escaped(failure.message)}">${escaped(failure.text)}</failure>`, '    </testcase>'];
}

/** Escapes text and attributes. Characters that XML cannot contain become `?`. */
function escaped(text: string): string {
  return text
    .replace(/[^\t\n\r\u0020-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, '?')
    .replaceAll('&', '&amp;')
    .replaceAll('<', '&lt;')
    .replaceAll('>', '&gt;')
    .replaceAll('"', '&quot;');
}
