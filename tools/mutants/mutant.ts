/**
 * Keys of mutants. A key depends on the mutated code and its line of text, but not on the line number. So verdicts and samples stay valid
 * when other lines of the file change.
 */
import { createHash } from 'node:crypto';

/** Lines and columns count from 0. The end is exclusive. */
export interface Span {
  readonly start: { readonly line: number; readonly column: number };
  readonly end: { readonly line: number; readonly column: number };
}

export interface Mutation {
  /** From the root of the project, with `/`. */
  readonly file: string;
  /** Kind of the change, as Stryker names it. */
  readonly mutator: string;
  readonly span: Span;
  readonly replacement: string;
}

const KEY_DIGITS = 8;
/** The stored keys of verdicts, and the samples that follow from keys, name files without these directories. */
const UNKEYED_DIRECTORY = /(?<=^src\/kelpie\/)(?:actor|calls|ownership|storage)\//;

/** The text in a span. Throws RangeError when the text has no such lines. */
export function originalAt(text: string, { start, end }: Span): string {
  const lines = text.split('\n').slice(start.line, end.line + 1);
  const last = lines.at(-1);
  if (lines.length <= end.line - start.line || last === undefined)
    throw new RangeError(`the text has no lines ${start.line + 1} to ${end.line + 1}; it has changed since it was mutated`);
  lines[lines.length - 1] = last.slice(0, end.column);
  return lines.map((line, index) => (index === 0 ? line.slice(start.column) : line)).join('\n');
}

/** The text with the mutation. Throws RangeError when the text has no such lines. */
export function mutated(text: string, { span, replacement }: Pick<Mutation, 'span' | 'replacement'>): string {
  originalAt(text, span);
  const lines = text.split('\n');
  const before = [...lines.slice(0, span.start.line), lines[span.start.line]?.slice(0, span.start.column)].join('\n');
  const after = [lines[span.end.line]?.slice(span.end.column), ...lines.slice(span.end.line + 1)].join('\n');
  return `${before}${replacement}${after}`;
}

/** Eight hexadecimal digits, which are equal for equal changes of equal code. `text` is the content of the file. */
export function keyOf({ file, mutator, span, replacement }: Mutation, text: string): string {
  const lines = text.split('\n');
  const line = lines[span.start.line] ?? '';
  const sameLinesBefore = lines.slice(0, span.start.line).filter((other) => other.trim() === line.trim()).length;
  const offset = span.start.column - (line.length - line.trimStart().length);
  const name = file.replace(UNKEYED_DIRECTORY, '');
  return digest([name, mutator, line.trim(), sameLinesBefore, offset, originalAt(text, span), replacement]).slice(0, KEY_DIGITS);
}

/** A random sample of all mutants. Each is drawn with a chance of one in `oneIn`, independently of the others. */
export interface Sample {
  readonly oneIn: number;
  readonly seed: number;
}

const SAMPLE_RANGE = 2 ** 32;

/** Depends only on the key and the sample. A sample of one in 20 contains the sample of one in 40 with the same seed. */
export function isDrawn(key: string, { oneIn, seed }: Sample): boolean {
  const number = Number.parseInt(digest([seed, key]).slice(0, KEY_DIGITS), 16);
  return number * oneIn < SAMPLE_RANGE;
}

/** Reads `40` or `40/7`: one in 40, drawn with seed 7 (0 when absent). Undefined for other texts. */
export function parseSample(text: string): Sample | undefined {
  const [, oneIn, seed = '0'] = /^([1-9]\d{0,8})(?:\/(\d{1,15}))?$/.exec(text) ?? [];
  return oneIn === undefined ? undefined : { oneIn: Number(oneIn), seed: Number(seed) };
}

const digest = (parts: readonly (string | number)[]): string => createHash('sha256').update(JSON.stringify(parts)).digest('hex');
