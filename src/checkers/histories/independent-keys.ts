/**
 * Jepsen's independent keys: tests run a workload on many keys at once, and write `[key value]` in place of each value. A history does not say
 * that it does so.
 */
import type { Json } from '../linearizability/value-text.js';
import { type HistoryEvent, type Invocation, misread } from './history.js';
import { plainName } from './key-names.js';

const WITHOUT_INPUT: ReadonlySet<string> = new Set([
  'read',
  'dequeue',
  'drain',
  'acquire',
  'release',
  'increment',
  'inc',
  'decrement',
  'dec',
]);

export const isPair = (value: Json): value is readonly [Json, Json] => Array.isArray(value) && value.length === 2;

/**
 * Whether every value has a key in front. Reads show it, because they have no input of their own: `[x nil]`. Without reads, a value of
 * compare-and-set has a pair inside.
 */
export function hasIndependentKeys(invocations: readonly Invocation[]): boolean {
  const calls = invocations.map(({ call }) => call);
  if (calls.length === 0) return false;
  if (calls.every(({ fields }) => fields['key'] !== undefined)) return true;
  if (!calls.every(({ value }) => isPair(value))) return false;
  const withoutInput = calls.filter(({ f }) => WITHOUT_INPUT.has(f));
  const pairs = calls.filter(({ f }) => f === 'cas');
  return withoutInput.length > 0 || (pairs.length > 0 && pairs.every(({ value }) => isPair(value) && isPair(value[1])));
}

/**
 * Throws UsageError if an entry has the field `key` and a call lacks it. All operations would count as those of one object.
 * @param withOwnKey functions whose key is an input, such as the account of a balance.
 */
export function refusePartialKeys(file: string, invocations: readonly Invocation[], withOwnKey: readonly string[] = []): void {
  const hasKey = (event: HistoryEvent | undefined): boolean => event?.fields['key'] !== undefined;
  const keyed = invocations.find(({ call, answer }) => (hasKey(call) || hasKey(answer)) && !withOwnKey.includes(call.f));
  const unkeyed = keyed === undefined ? undefined : invocations.find(({ call }) => !hasKey(call))?.call;
  if (keyed === undefined || unkeyed === undefined) return;
  const other = hasKey(keyed.call) ? keyed.call : (keyed.answer ?? keyed.call);
  throw misread(
    unkeyed.file ?? file,
    unkeyed.line,
    `field key is missing, but line ${other.line}${other.file === undefined ? '' : ` of ${other.file}`} has one; give every invocation its key, or remove the field from all entries`,
  );
}

/** The key of an entry, and the entry as it would be without keys. */
export function withoutKey(event: HistoryEvent): { readonly key: string; readonly event: HistoryEvent } {
  const { fields, value } = event;
  if (fields['key'] !== undefined) return { key: plainName(fields['key']), event };
  return isPair(value) ? { key: plainName(value[0]), event: { ...event, value: value[1] } } : { key: '', event };
}

/** The key of a call that has one, as it was recorded. */
export function keyOf({ fields, value }: HistoryEvent): Json {
  if (fields['key'] !== undefined) return fields['key'];
  return Array.isArray(value) ? ((value as readonly Json[])[0] ?? null) : null;
}

/** A response may leave out the field `key` of its call. Its value is then the result, unless it is a pair that begins with that key. */
export function withKeyInResponse(invocation: Invocation): Invocation {
  const { call, answer } = invocation;
  const { key } = call.fields;
  if (key === undefined || answer === undefined || answer.fields['key'] !== undefined) return invocation;
  if (isPair(answer.value) && plainName(answer.value[0]) === plainName(key)) return invocation;
  return { ...invocation, answer: { ...answer, fields: { ...answer.fields, key } } };
}
