/** Reports a storm as JUnit XML, which most CI systems show: a test case for each scenario, and one for the coverage. */
import { causeLines, isOpen, type ListedGroup, listedGroups, printedCommand } from './failure-groups.js';
import type { StormReporter } from './reporter.js';
import { failingGapsOf, failsCoverage, type StormReport, whyUndecided } from './storm-report.js';
import { counted } from './text.js';
import { type Origin, originText } from './origin.js';
import { markOf } from './own-mark.js';

export const junit: StormReporter = {
  id: 'junit',
  report: (storm) => junitSuite('storm', [...scenarioCases(storm), coverageCase(storm), ...undecidedCases(storm)], storm),
};

export function junitSuite(command: string, cases: readonly TestCase[], { wallMs, origin }: SuiteFacts): string {
  const failures = cases.filter(({ failure }) => failure !== undefined).length;
  const seconds = (wallMs / 1_000).toFixed(3);
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<!-- ${markOf('junit')} -->`,
    '<testsuites>',
    `  <testsuite name="kelpie-dst ${command}" tests="${cases.length}" failures="${failures}" errors="0" skipped="0" time="${seconds}">`,
    ...(origin === undefined ? [] : [`    <properties><property name="origin" value="${escaped(originText(origin))}"/></properties>`]),
    ...cases.flatMap((one) => caseLines(command, one)),
    '  </testsuite>',
    '</testsuites>',
    '',
  ].join('\n');
}

interface SuiteFacts {
  readonly wallMs: number;
  readonly origin?: Origin | undefined;
}

interface TestCase {
  readonly name: string;
  readonly failure: { readonly message: string; readonly text: string } | undefined;
  readonly output?: string;
}

function scenarioCases(storm: StormReport): TestCase[] {
  const groups = listedGroups(storm);
  return storm.scenarios.map(({ id, seeds }) => {
    const own = groups.filter(({ scenarios }) => Object.hasOwn(scenarios, id));
    const accepted = own.filter((group) => !isOpen(group));
    const open = own.filter(isOpen).reduce((sum, { scenarios }) => sum + (scenarios[id] ?? 0), 0);
    const text = own.filter(isOpen).map(groupText).join('\n\n');
    return {
      name: id,
      failure: open === 0 ? undefined : { message: `${open} of ${counted(seeds, 'seed')} failed`, text },
      ...(accepted.length === 0 ? {} : { output: accepted.map(groupText).join('\n\n') }),
    };
  });
}

const groupText = (group: ListedGroup): string =>
  [group.message, ...causeLines(group), counted(group.count, 'seed'), printedCommand(group)].join('\n  ');

function undecidedCases(storm: StormReport): TestCase[] {
  const message = storm.failedBeforeSeeds?.join(' ') ?? whyUndecided(storm);
  return message === undefined ? [] : [{ name: 'the storm has results', failure: { message, text: message } }];
}

function coverageCase(storm: StormReport): TestCase {
  const failure = failsCoverage(storm) ? { message: storm.coverage.rule, text: failingGapsOf(storm).join('\n') } : undefined;
  return { name: 'every fault fires and every coverage goal is reached', failure };
}

function caseLines(command: string, { name, failure, output }: TestCase): string[] {
  const head = `    <testcase classname="${command}" name="${escaped(name)}"`;
  const children = [
    ...(failure === undefined ? [] : [`      <failure message="${escaped(failure.message)}">${escaped(failure.text)}</failure>`]),
    ...(output === undefined ? [] : [`      <system-out>${escaped(output)}</system-out>`]),
  ];
  return children.length === 0 ? [`${head}/>`] : [`${head}>`, ...children, '    </testcase>'];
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
