/**
 * The kind of a failure, which names its groups. That is its identity if it has an exact place. Otherwise the form of its message, without names
 * of hosts, values and counts, divides the check further. In 0.6.0 it did so for all failures, and the ids of that release keep matching.
 */
import { masked } from '../../../../reports/credentials.js';
import { FINDING_KINDS } from '../../../../src/checkers/weak/weak-checker.js';
import { shortDigest, withoutHosts, WORD } from '../../../../src/core/failure-identity.js';
import type { FailurePlace, Run } from '../../../../src/core/run.js';
import { hostsOf } from '../../../../src/core/scenario-mode.js';
import { THROWN_AT } from '../../../runs/signature.js';
import { userLine } from '../../../runs/source-lines.js';
import { slug } from '../slug.js';

/** Of the check, in the name of a kind. */
const WORDS_MAX = 5;
const LINE_LENGTH_MAX = 1_000;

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

/** @param form see `formKindOf`. */
export function kindOf(form: string, identity: string | undefined, place: FailurePlace | undefined): string {
  if (identity === undefined || place === undefined) return form;
  return form.slice(0, -identity.length) + (place.isVague === true ? shortDigest([identity, form]) : identity);
}

export function formKindOf({ verdict, violations: [first], reason = '', case: run }: Run): string {
  const place = first === undefined && verdict === 'crash' ? userLine(reason) : undefined;
  const message = masked(first?.seen ?? reason, () => '0');
  const hosts = hostsOf(run);
  const check = first === undefined ? verdict : withoutHosts(first.invariant, hosts);
  return kindFrom(check, message, [...hosts, ...(first?.nodes ?? [])], place);
}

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
  const name = slug(masked(check)).split('-').slice(0, WORDS_MAX).join('-');
  return `${name}-${shortDigest([check, form, place.replaceAll('\\', '/')])}`;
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
