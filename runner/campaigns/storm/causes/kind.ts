/** The kind of a failure: its check and the form of its message, without names of hosts, values and counts. */
import { createHash } from 'node:crypto';
import { masked } from '../../../../reports/credentials.js';
import { FINDING_KINDS } from '../../../../src/checkers/weak/weak-checker.js';
import type { Run } from '../../../../src/core/run.js';
import { hostsOf } from '../../../../src/core/scenario-mode.js';
import { THROWN_AT } from '../../../runs/signature.js';
import { userLine } from '../../../runs/source-lines.js';
import { slug } from '../slug.js';

/** Of the check, in the name of a kind. */
const WORDS_MAX = 5;
const DIGITS = 8;
const LINE_LENGTH_MAX = 1_000;

const WORD = /[\p{L}\d_]+(?:[.-][\p{L}\d_]+)*/gu;
/** Checkers of histories name what is wrong, and then list operations. */
const HISTORY_FINDING = new RegExp(`^(?:${FINDING_KINDS.join('|')})(?=: )|is impossible(?= after | at the beginning)`);
/** The name of a property in an error of V8 is part of the code, and no value. */
const QUOTED = /"(?:[^"\\]|\\.)*(?:"|$)|(?<![\p{L}\d]|\((?:reading|setting) )'[^']*'(?![\p{L}\d])/gu;
/** A message may cut a value short. */
const INNERMOST_VALUE = /[[{][^[\]{}]*(?:[\]}]|$)/g;
/** As in "missing keys: count, owner". */
const LABELLED_LIST = /(?<=s): \S+(?:, \S+)*$/;
/** Values, and the words that come and go with the length of a list. */
const NOT_FORM = /^(?:\p{L}|null|nil|undefined|nothing|true|false|NaN|and|or|to|only|more|other)$/u;
const SINGULARS: Readonly<Record<string, string>> = { were: 'was', are: 'is', have: 'has', do: 'does' };

export function kindOf({
  verdict,
  violations: [first],
  reason = '',
  case: run,
}: Pick<Run, 'verdict' | 'violations' | 'reason' | 'case'>): string {
  const place = first === undefined && verdict === 'crash' ? userLine(reason) : undefined;
  const message = masked(first?.seen ?? reason, () => '0');
  const hosts = hostsOf(run);
  const check = first === undefined ? verdict : withoutHosts(first.invariant, hosts);
  return kindFrom(check, message, [...hosts, ...(first?.nodes ?? [])], place);
}

/** A simulation may state one check for each host, under a name such as "east has every member". */
export const withoutHosts = (check: string, hosts: readonly string[]): string =>
  hosts.includes(check) ? check : check.replace(WORD, (word) => (hosts.includes(word) ? '#' : word));

/** For a result that has no kind, as those of versions before 0.6.0. */
export function kindOfSignature(signature: string, check: string, hosts: readonly string[]): string {
  const [, message = '', place] = new RegExp(`^(.*?)(?:${THROWN_AT}(\\S+:\\d+))?$`, 's').exec(signature) ?? [];
  const seen = message.startsWith(check) ? message.slice(check.length).replace(/^: /, '') : message;
  return kindFrom(withoutHosts(check, hosts), seen, hosts, place);
}

function kindFrom(check: string, message: string, hosts: readonly string[], place = ''): string {
  const [line = ''] = message.slice(0, LINE_LENGTH_MAX).split('\n');
  // All assertions are one check, so only their whole messages tell them apart.
  const form = check === 'assert' || check === 'crash' ? wordsOf(withoutValues(line), hosts) : formOf(line, hosts);
  const digest = createHash('sha256').update(JSON.stringify([check, form, place.replaceAll('\\', '/')]));
  return `${slug(masked(check)).split('-').slice(0, WORDS_MAX).join('-')}-${digest.digest('hex').slice(0, DIGITS)}`;
}

function formOf(line: string, hosts: readonly string[]): readonly string[] {
  const [firstClause = ''] = withoutValues(line).split(/[;.] /);
  return wordsOf(HISTORY_FINDING.exec(firstClause)?.[0] ?? firstClause.replace(LABELLED_LIST, ''), hosts);
}

function withoutValues(line: string): string {
  let text = line.replace(QUOTED, ' ');
  for (let before = ''; before !== text; text = text.replace(INNERMOST_VALUE, ' ')) before = text;
  return text;
}

function wordsOf(text: string, hosts: readonly string[]): readonly string[] {
  const words = text.match(WORD) ?? [];
  return words
    .filter((word) => !/\d/.test(word) && !hosts.includes(word) && !NOT_FORM.test(word))
    .map((word) => (Object.hasOwn(SINGULARS, word) ? `${SINGULARS[word]}` : word).replace(/ies$/, 'y').replace(/e?s$|e$/, ''));
}
