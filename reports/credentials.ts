/**
 * Masks credentials: known ones by their values, and others by the names beside them. All output passes through here, text by `printable` and
 * JSON by `maskedData`.
 */
import type { Case } from '../src/core/run.js';
import { withReferences } from '../src/core/secrets/case-references.js';
import { MASK, withoutSecrets } from '../src/core/secrets/known-secrets.js';
import { isObject } from '../src/core/values.js';

const NAME = String.raw`[\w.-]{0,30}(?:authorization|cookie|password|passwd|secret|(?<!(?:fencing|page|lock|lease)[_-]?)token|api[_-]?key|access[_-]?key|signature|credential|session[_-]?id)[\w-]{0,30}`;
const SECRET_NAME = new RegExp(`^${NAME}$`, 'i');
/** A counter that is called `token`, as a fencing token is, explains failures and is no secret. */
const NO_COUNTER = String.raw`(?:(?<=passw(?:or)?d\W{1,6})|(?!\d{1,6}\b(?![-.:|+/]\w)))`;
/** With the white space of formatted JSON, which may be escaped. */
const COLON = String.raw` {0,40}:(?:\s|\\[nrt]){0,40}`;
const PLACES: readonly RegExp[] = [
  // A password may contain `@`: the last one before the path ends it.
  /(\/\/[^\s/:@]*:)(?:[^\s/"]+|[^\s/@]+)(?=@)/g,
  // A long body may be cut before the `@`.
  /(\/\/[^\s/:@"]*:)(?!\d*\.\.\.)[^\s/@"]+(?=\.\.\.)/g,
  new RegExp(String.raw`((?:[?&# {\[]|%5B)(?:${NAME})(?:\]|%5D)?=|[?&](?:key|sig|auth)=)${NO_COUNTER}[^\s&"\\]+`, 'gi'),
  // A string with escapes. JSON within a string has the next form.
  new RegExp(String.raw`("${NAME}"${COLON}"|[ {]${NAME}=")${NO_COUNTER}(?:[^"\\]|\\.)+`, 'gi'),
  new RegExp(String.raw`("${NAME}\\?"${COLON})${NO_COUNTER}(?:\d+|\[[^\]]*\]?)`, 'gi'),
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

export function masked(text: string, replacement: (found: string) => string = () => MASK): string {
  const rest = withoutSecrets(text, replacement);
  if (!HINT.test(rest)) return rest;
  const replace = (whole: string, before: string): string => {
    const value = whole.slice(before.length);
    // Messages show the form of a URL with this word.
    if (value === 'password') return whole;
    // A value that was masked and cut has no closing quote, so a second match would take the rest of its line.
    return value.startsWith(MASK) ? whole : before + replacement(value);
  };
  return PLACES.reduce((result, place) => result.replace(place, replace), rest);
}

/** For a part of an event, which may be a bare Redis command. */
export const maskedInEvent = (text: string): string => masked(text).replace(REDIS_LOGIN, `$1${MASK}`);

/** Later commands look these up, so they stay even if a password happens to be the name of a scenario. */
const IDENTIFIERS: ReadonlySet<string> = new Set(['scenario', 'invariant', 'seed', 'traceHash', 'module', 'moduleInProject']);

const isCase = (name: string, value: object): value is Case => name === 'case' && 'workload' in value;

/** A masked copy of a document. A case in it stays replayable. The answers of real servers are left out, since only case files need them. */
export function maskedData<T>(value: T, name = ''): T {
  if (typeof value === 'string' && IDENTIFIERS.has(name)) return value;
  // The patterns were applied when the signature was made, and would now take its `#` for a value.
  if (typeof value === 'string') return (name === 'signature' ? withoutSecrets(value) : masked(value)) as T;
  if (!isObject(value)) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => maskedData(item)) as T;
  if (isCase(name, value)) return withReferences(value) as T;
  const fields = Object.entries(value).filter(([field]) => field !== 'serverAnswers');
  return Object.fromEntries(fields.map(([field, one]) => [withoutSecrets(field), maskedData(one, field)])) as T;
}
