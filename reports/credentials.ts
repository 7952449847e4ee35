/**
 * Masks credentials: known ones by their values, and others by the names beside them. All output passes through here: text by `printable`, JSON
 * by `maskedData`, and what a command reads back by `storedData`.
 */
import type { Case } from '../src/core/run.js';
import { isExactAt } from '../src/core/secrets/exact-text.js';
import { referenceTo, withPlainMasks, withReferences } from '../src/core/secrets/references.js';
import { MASK, shownMask, withoutSecrets } from '../src/core/secrets/known-secrets.js';
import type { Mask } from '../src/core/secrets/secret-finder.js';
import { isObject } from '../src/core/values.js';

const NAME = String.raw`[\w.-]{0,30}(?:authorization|cookie|password|passwd|secret|(?<!(?:fencing|page|lock|lease)[_-]?)token|api[_-]?key|access[_-]?key|signature|credential|session[_-]?id)[\w-]{0,30}`;
const SECRET_NAME = new RegExp(`^${NAME}$`, 'i');
/** A counter that is called `token`, as a fencing token is, explains failures and is no secret. */
const NO_COUNTER = String.raw`(?:(?<=passw(?:or)?d\W{1,6})|(?!\d{1,6}\b(?![-.:|+/]\w)))`;
/** With the white space of formatted JSON, which may be escaped. */
const COLON = String.raw` {0,40}:(?:\s|\\[nrt]){0,40}`;
/** A number or a list in JSON. */
const BARE_VALUE = new RegExp(String.raw`("${NAME}\\?"${COLON})${NO_COUNTER}(?:\d+|\[[^\]]*\]?)`, 'gi');
/** Characters before a value that hold its name. */
const NAME_REACH = 100;
const PLACES: readonly RegExp[] = [
  // A password may contain `@`: the last one before the path ends it.
  /(\/\/[^\s/:@]*:)(?:[^\s/"]+|[^\s/@]+)(?=@)/g,
  // A long body may be cut before the `@`.
  /(\/\/[^\s/:@"]*:)(?!\d*\.\.\.)[^\s/@"]+(?=\.\.\.)/g,
  new RegExp(String.raw`((?:[?&# {\[]|%5B)(?:${NAME})(?:\]|%5D)?=|[?&](?:key|sig|auth)=)${NO_COUNTER}[^\s&"\\]+`, 'gi'),
  // A string with escapes. JSON within a string has the next form.
  new RegExp(String.raw`("${NAME}"${COLON}"|[ {]${NAME}=")${NO_COUNTER}(?:[^"\\]|\\.)+`, 'gi'),
  BARE_VALUE,
  new RegExp(String.raw`("${NAME}\\?"${COLON}\\?")${NO_COUNTER}[^"\\]+`, 'gi'),
  // A field of a multipart form, up to the boundary. Its line breaks may be escaped or have become spaces.
  new RegExp(String.raw`(; name=\\*"${NAME}\\*"(?:\s|\\+[rn])+)${NO_COUNTER}(?![\s-])(?:(?! --)[^\r\n\\"])+`, 'gi'),
  // An object as `console.log` prints it.
  new RegExp(String.raw`((?:^|[\s{'])${NAME}'?: ')${NO_COUNTER}[^'\n]+(?='(?:,| \}|$))`, 'gim'),
  // "Basic authentication" is no header.
  /(\b(?:Bearer|Basic) )(?![A-Z]?[a-z-]{1,15}\.?(?![\w+/=.~-]))[\w+/=.~-]{8,}/g,
  // The body of a Redis command.
  /((?:command of \S+: |"body":"|body=")(?:hello \d )?auth )[^"]+/gi,
];
/** Each of the places has one of these, and most strings have none. */
const HINT = /\/\/|auth|cookie|passw|secret|token|key|sig|credential|session|bearer|basic/i;
const REDIS_LOGIN = /^((?:hello \d )?auth )[^"]+/i;

export const isSecretName = (name: string): boolean => SECRET_NAME.test(name);

function replaced(text: string, mask: Mask, bareMask: Mask): string {
  const rest = withoutSecrets(text, mask);
  if (!HINT.test(rest)) return rest;
  const replaceAt = (result: string, place: RegExp): string =>
    result.replace(place, (whole, before: string, at: number) => {
      const value = whole.slice(before.length);
      // Messages show the form of a URL with this word.
      if (value === 'password') return whole;
      // A value that was masked and cut has no closing quote, so a second match would take the rest of its line.
      if (value.startsWith(MASK)) return whole;
      return before + (place === BARE_VALUE ? bareMask : mask)(value, result, at + before.length);
    });
  return PLACES.reduce(replaceAt, rest);
}

/** For text that people read. Paths and commands stay exact, unless another mask is given. */
export const masked = (text: string, mask: Mask = shownMask): string => replaced(withPlainMasks(text), mask, mask);

const storedMask: Mask = (found, text, at) => (isExactAt(found, text, at) ? found : referenceTo(found));

/** The JSON around it must stay valid. A number is the token of a lock more often than a credential, unless it is called a password. */
const storedBareMask: Mask = (found, text, at) => {
  if (found.startsWith('[')) return found.replace(/(?<=[[,]\s*\\*")(?!\*\*\*)(?:[^"\\]|\\[^"\\])+/g, referenceTo);
  return /(?:passw|secret)[^"]*"[^"]*$/i.test(text.slice(Math.max(0, at - NAME_REACH), at)) ? `"${referenceTo(found)}"` : found;
};

/** For text that a command reads back. */
export const referring = (text: string): string => replaced(text, storedMask, storedBareMask);

/** For a part of an event, which may be a bare Redis command. */
export const maskedInEvent = (text: string): string => masked(text).replace(REDIS_LOGIN, `$1${MASK}`);

/** Later commands look these up, so they stay even if a password happens to be the name of a scenario. */
const IDENTIFIERS: ReadonlySet<string> = new Set(['scenario', 'invariant', 'seed', 'traceHash', 'module', 'moduleInProject']);
/** Lists of the goals, checks and faults of a run. A storm adds them up by name, with runs of commands that know other credentials. */
const COUNTED_NAMES: readonly string[] = ['drawn', 'fired', 'reached', 'missed', 'exercised', 'undecided', 'idleInvariants', 'eventTypes'];

const isCase = (name: string, value: object): value is Case => name === 'case' && 'workload' in value;

/** How the strings of a document are written. */
interface Form {
  readonly text: (text: string) => string;
  /** For known credentials alone. */
  readonly mask: Mask;
  readonly exactFields: ReadonlySet<string>;
}

const SHOWN: Form = { text: masked, mask: shownMask, exactFields: IDENTIFIERS };
const STORED: Form = { text: referring, mask: storedMask, exactFields: new Set([...IDENTIFIERS, ...COUNTED_NAMES]) };

function inForm<T>(form: Form, value: T, name = ''): T {
  if (typeof value === 'string' && form.exactFields.has(name)) return value;
  // The patterns were applied when the signature was made, and would now take its `#` for a value.
  if (typeof value === 'string') return (name === 'signature' ? withoutSecrets(value, form.mask) : form.text(value)) as T;
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => inForm(form, item, COUNTED_NAMES.includes(name) ? name : '')) as T;
  if (isCase(name, value)) return withReferences(value) as T;
  const fields = Object.entries(value).filter(([field]) => field !== 'serverAnswers');
  return Object.fromEntries(fields.map(([field, one]) => [withoutSecrets(field, form.mask), inForm(form, one, field)])) as T;
}

/** A masked copy of a document. A case in it stays replayable. The answers of real servers are left out, since only case files need them. */
export const maskedData = <T>(value: T): T => inForm(SHOWN, value);

/** The same for a document that a command reads back, with `restored`. */
export const storedData = <T>(value: T): T => inForm(STORED, value);
