/** Reads the body of a request. Decoding and `JSON.parse` change some input without an error, so such input is refused here. */
import { isAscii, isUtf8 } from 'node:buffer';
import { parseJson } from '../../../text/text-file.js';
import { KelpieError } from '../../values/errors.js';

/** Significant digits that identify any double. Many encoders always print this many. */
const DOUBLE_DIGITS = 17;
const QUOTED_MAX = 60;

/** The value of a body; undefined for an empty one. Errors: `invalid-argument` for a body that cannot be stored as it was sent. */
export function jsonBody(bytes: Buffer, contentType: string): unknown {
  if (bytes.length === 0) return undefined;
  const charset = /;\s*charset\s*=\s*"?([^";\s]+)/i.exec(contentType)?.[1] ?? 'utf-8';
  // Some clients declare ISO-8859-1 by default, which agrees with UTF-8 on ASCII.
  if (!/^utf-?8$/i.test(charset) && !isAscii(bytes)) refuse(`the body has the charset ${quoted(charset)}; encode and declare it as UTF-8`);
  if (!isUtf8(bytes)) refuse('the body is not valid UTF-8; encode it as UTF-8 without compression, and binary data as base64');
  const text = bytes.toString('utf8');
  let value: unknown;
  try {
    value = parseJson(text);
  } catch (error) {
    refuse(`the body must be JSON: ${(error as Error).message}`);
  }
  checkTokens(text);
  return value;
}

/** Refuses numbers that would be rounded, and fields that would replace each other. `json` must be valid. */
function checkTokens(json: string): void {
  const tokens = /["{}:]|\d[\d.eE+-]*/g;
  const openObjects: Set<string>[] = [];
  let lastString = '';
  for (let match = tokens.exec(json); match !== null; match = tokens.exec(json)) {
    const [token] = match;
    if (token === '"') {
      tokens.lastIndex = endOfString(json, match.index);
      lastString = json.slice(match.index, tokens.lastIndex);
    } else if (token === '{') openObjects.push(new Set());
    else if (token === '}') openObjects.pop();
    else if (token === ':') {
      const field = JSON.parse(lastString) as string;
      const fields = openObjects.at(-1);
      if (fields?.has(field) === true) refuse(`an object in the body has the field ${quoted(lastString)} twice; send each field once`);
      fields?.add(field);
    } else if (!isExact(token)) {
      const sent = json[match.index - 1] === '-' ? `-${token}` : token;
      refuse(`the number ${quoted(sent)} in the body would become ${Number(sent)} as a 64-bit float; send it as a string`);
    }
  }
}

/** The index after the closing quote. A regular expression would exhaust the stack on a long string. */
function endOfString(json: string, start: number): number {
  let at = start + 1;
  while (json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at + 1;
}

/** Whether a number without a sign keeps its value when it is parsed and printed again. */
function isExact(token: string): boolean {
  const number = Number(token);
  if (String(number) === token) return true;
  if (!Number.isFinite(number)) return false;
  const sent = normalized(token);
  if (sent === normalized(String(number))) return true;
  // 0.10000000000000001 is how printf spells the double 0.1. An integer must keep every digit.
  return /[.e]/i.test(token) && sent === normalized(number.toPrecision(DOUBLE_DIGITS));
}

/** One spelling for each decimal value: its significant digits and their exponent. */
function normalized(token: string): string {
  const [mantissa = '', exponent = '0'] = token.split(/e/i);
  const [whole = '', fraction = ''] = mantissa.split('.');
  const digits = whole + fraction;
  const first = digits.search(/[1-9]/);
  if (first < 0) return '0';
  let end = digits.length;
  while (digits[end - 1] === '0') end -= 1;
  return `${digits.slice(first, end)}e${Number(exponent) + whole.length - end}`;
}

const quoted = (text: string): string => (text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}...` : text);

function refuse(message: string): never {
  throw new KelpieError('invalid-argument', message);
}
