/** Describes a failure in one line: the violated invariant and what was seen, without the parts that differ from seed to seed. */
import { masked } from '../../reports/credentials.js';
import type { Run, Violation } from '../../src/core/run.js';
import { userLine } from './source-lines.js';

/** Precedes the line of the user's code that threw. Signatures of saved cases may lack it. */
export const THROWN_AT = ' at ';

/** Of a signature, of what a message has seen, and of what it has expected. */
const MESSAGE_LENGTH_MAX = 160;
/** A list ends after its last whole item, and other text after its last whole word. */
const CUT_END = /, (?:(?!, ).){0,40}$| \S{0,40}$/;

const shortened = (text: string): string =>
  text.length <= MESSAGE_LENGTH_MAX ? text : `${text.slice(0, MESSAGE_LENGTH_MAX).replace(CUT_END, '')} ...`;

type Failure = Pick<Run, 'verdict' | 'violations' | 'reason' | 'assertion'>;

/** A credential becomes `#`, like an id. One that does so anyway stays, so that its signature is the same where it is not known. */
const asId = (secret: string): string => (/\p{L}/u.test(abstracted(secret)) ? '0' : secret);

/** One line that all failures with one cause share: invariant and what was seen, or verdict and reason, without numbers, ids and credentials. */
export function signatureOf({ verdict, violations, reason }: Failure): string {
  const mask = (text: string): string => masked(text, asId);
  const [first] = violations;
  if (first !== undefined) return signature(first.invariant, mask(first.seenInIds ?? first.seen));
  const where = verdict === 'crash' ? userLine(reason ?? '') : undefined;
  return `${signature(verdict, mask(reason ?? ''))}${where === undefined ? '' : `${THROWN_AT}${where}`}`;
}

/** The title of a group of failures: like the signature, as this run reported it. */
export function messageOf({ verdict, violations: [first], reason = '', assertion }: Failure): string {
  const line = gistOf(
    masked(first?.seenInTitle ?? first?.seen ?? assertion?.summary ?? reason),
    (first === undefined ? assertion : first.assertion)?.details,
  );
  const where = first === undefined && verdict === 'crash' ? userLine(reason) : undefined;
  return (
    shortened(`${first?.invariant ?? (assertion === undefined ? verdict : 'assert')}${line === '' ? '' : `: ${line}`}`) +
    (where === undefined ? '' : `${THROWN_AT}${where}`) +
    (first === undefined ? '' : expectation(first)) +
    (first?.step === undefined ? '' : `; in the step '${first.step.name}' of ${first.step.drill}`)
  );
}

/** The first line with text. One that ends with a colon only announces the values, so those follow. */
function gistOf(message: string, details?: readonly string[]): string {
  const [line = '', ...rest] = message.split('\n').filter((one) => one.trim() !== '');
  if (!line.trimEnd().endsWith(':')) return line;
  const further = details?.map((one) => masked(one)) ?? rest.filter((one) => !/^ +at /.test(one));
  const changed = further.filter((one) => /^[+-] /.test(one) && !/^\+ actual - expected$/.test(one));
  return [line, ...(changed.length > 0 ? changed : further)].join(' ').replace(/\s+/g, ' ').trim();
}

/** What was seen, as "it has 4", may say nothing by itself. The finding of a history does, and a check's name says what it states. */
function expectation({ expected, statement, history }: Violation): string {
  if (expected === statement || history !== undefined) return '';
  const [line = ''] = masked(expected).split('\n');
  return `; expected: ${shortened(line)}`;
}

function signature(what: string, details: string): string {
  const [line = ''] = details.split('\n');
  const bare = abstracted(line);
  return bare === '' ? what : `${what}: ${bare}`.slice(0, MESSAGE_LENGTH_MAX);
}

/** Ids of nodes, requests, actors and keys all contain digits. A list of them counts as one. */
function abstracted(text: string): string {
  return text
    .replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, ' ')
    .replace(/[\w.-]*\d[\w.-]*/g, '#')
    .replace(/#(?:, ?#)+/g, '#')
    .replace(/\bon the world\b/g, 'on #')
    .trim();
}

/** For failures without an identity. The message of an assertion may quote values, so half of the words of the shorter one suffice. */
export function haveLikeSignatures(check: string, ...signatures: [string, string]): boolean {
  if (check !== 'assert') {
    // An edit above a `throw` moves its line, and a stored signature may have none.
    const [shorter = '', longer = ''] = signatures.map((one) => one.replace(/:\d+$/, '')).sort((a, b) => a.length - b.length);
    return longer === shorter || longer.startsWith(`${shorter}${THROWN_AT}`);
  }
  const [words = [], others = []] = signatures.map((one) => [...new Set(one.match(/[\p{L}\p{M}]+/gu)?.slice(1))]);
  if (words.length === 0 || others.length === 0) return words.length === others.length;
  return 2 * words.filter((word) => others.includes(word)).length >= Math.min(words.length, others.length);
}
