/**
 * Says in the spec's own words why a condition is false. A comment `\* else: entry {i} was lost` behind a conjunct describes its violation, with
 * the arguments of the action in braces. Any other comment, or the name of the condition, describes what should hold.
 */
import { closing } from './brackets.js';
import type { Definition, Definitions, SourceModule } from './definitions.js';
import { formOf, oneLineOf, type Tokens } from './formula.js';

const BEHIND = /^[ \t)]*(?:\\\*(.*)|\(\*(.*)\*\))/;
const COMMENT_LINE = /^\s*(?:\\\*(.*)|\(\*(.*)\*\)\s*)$/;

/** The comment behind a formula on its line, or else the lines of comments above the one that it begins. */
function commentOf(tokens: Tokens, { source }: SourceModule, begins: RegExp): string {
  const [, line, block] = BEHIND.exec(source.slice(tokens.at(-1)?.to)) ?? [];
  const above = source.slice(0, tokens[0]?.from).split(/\r?\n/);
  const parts = [line ?? block ?? ''];
  if (parts[0] === '' && begins.test(above.pop() ?? ''))
    while (COMMENT_LINE.test(above.at(-1) ?? '')) parts.unshift(above.pop()?.replace(COMMENT_LINE, '$1$2') ?? '');
  const text = parts.map((part) => part.replaceAll(/^[\s*]+|[\s*]+$/g, '')).join(' ');
  return text.trim().replace(/\.\s.*|\.$/, '');
}

const violated = (comment: string): string => /^else:\s*(.+)/.exec(comment)?.[1] ?? `the condition "${comment}" does not hold`;

/** For a whole definition, such as an invariant. */
export function sentenceOfDefinition({ name, head, file }: Definition): string {
  const comment = commentOf(head, file, /^\s*$/);
  return comment === '' ? `the condition ${name} does not hold` : violated(comment);
}

/** Undefined for a conjunct that has neither a comment nor a name, in an action without a comment. */
export function sentenceOf(conjunct: Tokens, { file, head }: Definition, { byName }: Definitions): string | undefined {
  const comment = commentOf(conjunct, file, /^\s*\/\\\s*$/);
  if (comment !== '') return violated(comment);
  const form = formOf(conjunct);
  const named = form.kind === 'call' ? byName.get(form.name) : undefined;
  if (named !== undefined) return sentenceOfDefinition(named);
  const step = commentOf(head, file, /^\s*$/);
  return step === '' ? undefined : `the step "${step}" is not possible here`;
}

/** A condition of one of Kelpie's specs as it is with `Bug = "None"`. */
export function withoutBugs(tokens: Tokens): string {
  const form = formOf(tokens);
  if (!tokens.some(({ text }) => text === 'Bug')) return oneLineOf(tokens);
  if (form.kind === 'or')
    return form.parts
      .filter((part) => !needsBug(part))
      .map(withoutBugs)
      .join(' \\/ ');
  if (form.kind === 'and') return form.parts.map((part) => `(${withoutBugs(part)})`).join(' /\\ ');
  const at = tokens.findIndex(({ text }, nth) => text === 'IF' && tokens[nth + 1]?.text === 'Bug');
  const [first, ...rest] = tokens.slice(closing(tokens, at) + 1);
  if (at < 0 || first === undefined) return oneLineOf(tokens);
  return withoutBugs([...tokens.slice(0, at), { ...first, from: tokens[at]?.from ?? 0 }, ...rest]);
}

function needsBug(tokens: Tokens): boolean {
  const form = formOf(tokens);
  return form.kind === 'and' ? form.parts.some(needsBug) : form.kind === 'atom' && tokens[0]?.text === 'Bug';
}
