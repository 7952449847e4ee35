/** Tells a mistake in code, such as reading a property of undefined, from an error that code throws on purpose. */
import type { Environment } from './environment.js';

/** The TypeErrors of V8, from its `src/common/message-template.h`. No field sets them apart from those of `new TypeError`. */
const OF_THE_ENGINE = new RegExp(
  [
    'Cannot (?:read|set) properties of (?:undefined|null)',
    'Cannot destructure ',
    ' is not (?:a function|a constructor|iterable|async iterable)',
    'Assignment to constant variable',
    'Cannot (?:assign to read only|add|create|delete) property ',
    'which has only a getter',
    'Cannot (?:read|write) private member ',
    "Cannot use 'in' operator",
    "Right-hand side of 'instanceof'",
    "cannot be invoked without 'new'",
    'Cannot convert (?:undefined or null to object|object to primitive value|a (?:Symbol|BigInt) value)',
    'Cannot mix BigInt and other types',
    'Do not know how to serialize a BigInt',
    'Converting circular structure to JSON',
    'Reduce of empty array with no initial value',
    'called on (?:incompatible receiver|null or undefined)',
  ].join('|'),
);

/** Whether the engine has thrown it. @param placeOf shows whether the user's code has written such a message itself. */
export function isProgrammingError(error: unknown, placeOf: Environment['placeOf']): error is Error {
  if (error instanceof ReferenceError) return true;
  if (!(error instanceof TypeError) || 'code' in error || !OF_THE_ENGINE.test(error.message)) return false;
  return !OF_THE_ENGINE.test(placeOf?.(error, error.message)?.wording ?? '');
}
