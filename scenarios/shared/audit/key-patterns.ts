/** Recognizes stored keys by their declarations in `keys.ts`, so that no reader repeats the layout. */
import type { Bytes } from '../../../src/core/ports.js';
import type { ActorKey } from '../../../src/kelpie/values/ids.js';
import { ActorKeys, KEY_TABLES, type KeySpan } from '../../../src/kelpie/storage/keys.js';

/** Stands for the name of any actor or node. */
const ANY = '*' as ActorKey;

/** One key, a prefix, a span, or a function that makes a key or a span from names. */
type Family = Bytes | string | KeySpan | ((...names: never[]) => Bytes | KeySpan);

export const ANY_ACTOR = new ActorKeys(ANY);

/** The key with one character for each byte. Keys may hold any bytes, but the names in them are ASCII. */
export function keyText(bytes: Bytes): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

/** Matches the `keyText` of a family's keys. It captures each name, and then what follows a prefix. */
export function patternOf(family: Family): RegExp {
  const made = typeof family === 'function' ? family(...Array.from({ length: family.length }, () => ANY as never)) : family;
  const text = typeof made === 'string' ? made : keyText('begin' in made ? made.begin : made);
  const names = RegExp.escape(text).replaceAll(RegExp.escape(ANY), '([^/]+)');
  return new RegExp(`^${names}${text.endsWith('/') ? '([^]*)' : ''}$`);
}

const ACTOR_FAMILIES = Object.entries(Object.getOwnPropertyDescriptors(ActorKeys.prototype))
  .filter(([name, descriptor]) => 'get' in descriptor && name !== 'all' && name !== 'headEnd')
  .map(([name]) => Reflect.get(ANY_ACTOR, name) as Family);
const DECLARED = [...KEY_TABLES.flatMap((table) => Object.values<Family>(table)), ...ACTOR_FAMILIES].map(patternOf);

export const isDeclared = (text: string): boolean => DECLARED.some((pattern) => pattern.test(text));
