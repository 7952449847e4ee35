/** The overview of a passing run at the terminal: the system, what happened to it, and what was checked. It fits on one screen. */
import type { ChalkInstance } from 'chalk';
import { measurementSummary } from '../../src/core/measurement.js';
import { counted, folded, grouped } from '../text.js';
import type { CheckedInvariant, CheckedSpec, Checks, Overview } from './overview.js';
import { checksText, having, invariantsText, kindsText, nameOf, outcomesText, tlcInvariantsText } from './sentences.js';
import { episodeText, hostsText, shortened, type TimelineLine, timelineOf } from './timeline.js';

const WIDTH = 120;
const LABEL_WIDTH = 11;
const LINES_WANTED = 16;
/** Specs and other invariants that are named in full without `verbose`. */
const SPECS_MAX = 3;
const NAMES_MAX = 8;

export function overviewLines(overview: Overview, paint: ChalkInstance, verbose: boolean): string[] {
  const { system, hosts, operations, checks, measurements = [] } = overview;
  const labelled = (name: string, text: string): string[] => hanging(`  ${paint.dim(name.padEnd(LABEL_WIDTH))}`, 2 + LABEL_WIDTH, text);
  return [
    '',
    `${paint.bold('What ran:')} ${system}`,
    ...labelled('hosts', hostsText(hosts)),
    ...(operations.total === 0 ? [] : [...labelled('operations', outcomesText(operations)), ...labelled('', kindsText(operations))]),
    '',
    paint.bold('What happened, in simulated time:'),
    ...timelineLines(overview, paint, verbose),
    '',
    `${paint.bold('What was checked:')} ${checksText(checks)}`,
    ...checkLines(checks, verbose),
    ...measurements.flatMap((one) => hanging('  ', 2, measurementSummary(one))),
  ];
}

/** A text that is folded under its own beginning, after a comma or semicolon where possible. @param width of the head, without its colours */
function hanging(head: string, width: number, text: string): string[] {
  const lines: string[] = [];
  for (const clause of text.split(/(?<=[,;]) /).flatMap((part) => folded(part, WIDTH - width))) {
    const last = lines.at(-1);
    if (last !== undefined && width + last.length + 1 + clause.length <= WIDTH) lines[lines.length - 1] = `${last} ${clause}`;
    else lines.push(clause);
  }
  return lines.map((line, at) => `${at === 0 ? head : ' '.repeat(width)}${line}`);
}

function timelineLines(overview: Overview, paint: ChalkInstance, verbose: boolean): string[] {
  const all = timelineOf(overview);
  const shown = verbose ? all : shortened(all, LINES_WANTED);
  const colours: Partial<Record<TimelineLine['kind'], ChalkInstance>> = { fault: paint.yellow, death: paint.red, phase: paint.dim };
  const timeOf = (micros: number): string => `  ${(micros / 1_000_000).toFixed(3).padStart(6)} s  `;
  const lines = shown.flatMap(({ kind, atMicros, text }) =>
    hanging(timeOf(atMicros), timeOf(atMicros).length, text).map((line) => colours[kind]?.(line) ?? line),
  );
  const hidden = all.length - shown.length + overview.omitted;
  const idle = overview.faults.filter(({ fired }) => !fired);
  const firedIds = new Set(overview.faults.filter(({ fired }) => fired).map(({ id }) => id));
  const idleTexts = verbose ? idle.map(episodeText) : [...new Set(idle.map(({ id }) => id))].filter((id) => !firedIds.has(id));
  return [
    ...lines,
    ...(hidden === 0
      ? []
      : [`  and ${grouped(hidden)} more; ${verbose ? '--trace FILE writes all events' : '--verbose or --html FILE shows them'}`]),
    ...(idleTexts.length === 0 ? [] : hanging('  ', 2, `active, but never fired: ${listed(idleTexts, verbose)}`)),
  ];
}

function listed(names: readonly string[], isWhole: boolean): string {
  const shown = isWhole ? names : names.slice(0, NAMES_MAX);
  return `${shown.join(', ')}${names.length > shown.length ? `, and ${names.length - shown.length} more` : ''}`;
}

function namesText(invariants: readonly CheckedInvariant[], verbose: boolean): string {
  const part = (prefix: string, result: CheckedInvariant['result']): string[] => {
    const names = having(invariants, result).map(nameOf);
    return names.length === 0 ? [] : [`${prefix}${listed(names, verbose)}`];
  };
  return [...part('', 'holds'), ...part('nothing to check: ', 'unexercised'), ...part('not judged: ', 'unknown')].join('; ');
}

function specText({ invariants, instancesLeft, tlcInvariants }: CheckedSpec, verbose: boolean): string {
  const left = instancesLeft === 0 ? '' : `${counted(instancesLeft, 'instance')} checked only in part`;
  const ofTlc = tlcInvariants === undefined ? '' : tlcInvariantsText(tlcInvariants);
  return [namesText(invariants, verbose), ofTlc, left].filter((text) => text !== '').join('; ');
}

function checkLines({ specs, invariants }: Checks, verbose: boolean): string[] {
  const shown = verbose ? specs : specs.slice(0, SPECS_MAX);
  const others = specs.slice(shown.length).filter(({ steps }) => steps > 0);
  const width = Math.max(0, ...shown.map(({ module }) => module.length));
  const stepsWidth = Math.max(10, ...shown.map(({ steps }) => counted(steps, 'step').length));
  const specLines = shown.flatMap((spec) => {
    const head = `  ${spec.module.padEnd(width)}  ${counted(spec.steps, 'step').padStart(stepsWidth)}  `;
    return hanging(head, head.length, specText(spec, verbose)).map((line) => line.trimEnd());
  });
  const otherSpecs = others
    .map(({ module, steps, instancesLeft }) => `${module} ${grouped(steps)}${instancesLeft === 0 ? '' : ' (in part)'}`)
    .join(', ');
  return [
    ...specLines,
    ...(others.length === 0 ? [] : hanging('  ', 2, `steps of other specs: ${otherSpecs}`)),
    ...otherInvariantLines(invariants, specs.length > 0, verbose),
  ];
}

function otherInvariantLines(invariants: readonly CheckedInvariant[], hasSpecs: boolean, verbose: boolean): string[] {
  if (invariants.length === 0) return [];
  if (!hasSpecs) return hanging('  ', 2, namesText(invariants, verbose));
  const isLong = !verbose && invariants.length > NAMES_MAX;
  const text = isLong ? `${invariantsText(invariants)}; --verbose names all` : namesText(invariants, verbose);
  return hanging('  ', 2, `without a spec: ${text}`);
}
