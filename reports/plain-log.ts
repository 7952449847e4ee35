/** A failure in a few lines of plain words: what went wrong, and the events that led there, with the lines of code that emitted them. */
import type { Run } from '../src/core/run.js';
import type { TraceEvent } from '../src/core/trace.js';
import { drawSentences } from './draws.js';
import { explain } from './explain.js';
import type { Explanation } from './explanation.js';
import { assertionIn, headlineOf, seenText, stepText } from './headline.js';
import type { Story } from './story/story.js';
import { storyText } from './story/story-text.js';
import { folded, printable, printableLines } from './text.js';

const WIDTH_MAX = 110;
const LABEL_WIDTH = 11;

/** What went wrong, the summary first. @param details of its assertion */
export function plainFailure(run: Run, details = assertionIn(run)?.details ?? []): readonly string[] {
  return [...failureLines(run), ...details.map((line) => `  ${printable(line)}`.trimEnd())];
}

const linesOf = (text: string): readonly string[] => printableLines(text.trimEnd()).split('\n');

/** What the message of a failed `sim.assert` has after its headline. */
export const furtherLines = ({ violations: [violation] }: Run): readonly string[] =>
  violation?.invariant === 'assert' && violation.assertion === undefined ? linesOf(violation.seen.trimStart()).slice(1) : [];

function failureLines(run: Run): readonly string[] {
  const [violation] = run.violations;
  const details = (label: string, text: string): readonly string[] =>
    linesOf(text)
      .flatMap((line) => folded(line, WIDTH_MAX))
      .map((line, index) => `  ${(index === 0 ? label : '').padEnd(LABEL_WIDTH)}${line}`);
  // With --tlc, the report ends with what TLC says.
  const rejections = Object.values(run.case.tlc ? {} : run.spec).flatMap(({ tlc, evaluated = tlc }) =>
    evaluated?.result === 'rejected' && run.verdict === 'violation' ? details('spec', evaluated.reason ?? '') : [],
  );
  if (violation === undefined || violation.invariant === 'assert')
    return [headlineOf(run), ...furtherLines(run).map((line) => `  ${line}`.trimEnd()), ...rejections];
  return [
    headlineOf(run),
    ...(violation.step === undefined ? [] : details('step', stepText(violation.step))),
    ...(violation.expected === violation.statement ? [] : details('expected', violation.expected)),
    ...details('seen', violation.assertion?.summary ?? seenText(violation)),
    ...rejections,
  ];
}

export interface PlainLogOptions {
  readonly explanation?: Explanation;
  /** Also names the lines of this package's own code, and the numbers of events, which `--at` takes. */
  readonly verbose?: boolean;
}

/** What led to the failure of a run, under its heading and after an empty line. `>` marks events that contradict each other. Empty without a trace. */
export function plainLog(
  run: Run,
  trace: readonly TraceEvent[],
  { explanation = explain(run, trace), verbose = false }: PlainLogOptions = {},
): readonly string[] {
  return storyLog(explanation.story, trace, verbose);
}

export function storyLog(story: Story | undefined, trace: readonly TraceEvent[], verbose: boolean): readonly string[] {
  if (story === undefined) return [];
  const draws = drawSentences(story, trace).map((sentence) => `  ${printable(sentence)}`);
  return [...(draws.length === 0 ? [] : ['', 'Generated values:', ...draws]), ...linesLog(story, trace, verbose)];
}

function linesLog(story: Story, trace: readonly TraceEvent[], verbose: boolean): readonly string[] {
  const lines = story.lines.map((line) => (verbose ? { ...line, source: line.source ?? trace[line.index]?.source } : line));
  return storyText({ ...story, lines }, verbose);
}

/** What the story after the reruns has beyond one that is printed already. */
export function addedLog(story: Story | undefined, printed: Story, trace: readonly TraceEvent[], verbose: boolean): readonly string[] {
  if (story === undefined) return [];
  const known = new Set(printed.lines.map(({ index }) => index));
  // Each story numbers its own requests.
  const lines = story.lines.filter(({ index }) => !known.has(index)).map((line) => ({ ...line, request: undefined }));
  const log = linesLog({ ...story, lines, waiting: story.waiting.filter((wait) => !printed.waiting.includes(wait)) }, trace, verbose);
  return lines.length === 0 ? log : log.with(1, 'The reruns add these events:');
}

/** For a failure whose report takes seconds. */
export const earlyNotice = (run: Run, command: string): string =>
  [`seed ${run.seed} fails, and the report follows`, ...plainFailure(run), `Run it again: ${command}`].join('\n');
