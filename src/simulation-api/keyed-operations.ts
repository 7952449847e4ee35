/**
 * A history records an operation on a key as Jepsen does, such as `read ["x",null] = ["x",11]`. That text is part of trace hashes and
 * signatures, so reports get a second one: `read x -> 11`.
 */
import { isPair } from '../checkers/histories/independent-keys.js';
import { plainName } from '../checkers/histories/key-names.js';
import { type Json, sameValue, valueText } from '../checkers/linearizability/value-text.js';

/**
 * Undefined unless the input is a pair of a key and a value.
 * @param output with or without the key; null if the operation has none.
 */
export function keyedOperationText(name: string, input: Json, output: Json = null): string | undefined {
  if (!isPair(input)) return undefined;
  const [key, value] = input;
  const call = `${name} ${plainName(key)}${value === null && name !== 'write' ? '' : ` ${valueText(value)}`}`;
  if (output === null) return call;
  const result = isPair(output) && sameValue(output[0], key) ? output[1] : output;
  return name === 'write' && sameValue(result, value) ? call : `${call} -> ${valueText(result)}`;
}
