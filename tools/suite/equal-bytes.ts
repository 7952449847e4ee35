/** `toEqual` compares byte arrays element by element, in milliseconds for each page. Unequal ones are still left to it. */
import { expect } from 'vitest';

function areEqualBytes(one: unknown, other: unknown): true | undefined {
  const isComparable = one instanceof Uint8Array && other instanceof Uint8Array && one.constructor === other.constructor;
  return isComparable && Buffer.compare(one, other) === 0 ? true : undefined;
}

expect.addEqualityTesters([areEqualBytes]);
