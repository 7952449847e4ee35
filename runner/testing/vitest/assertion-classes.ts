/** Lets a run see the failed assertions of Vitest, even if code catches their errors. */
import { chai } from 'vitest';
import { expectError, watchAssertionClass } from '../../../src/node/assertions/caught-assertions.js';

/** Vitest does not export the class of the errors of `expect.extend`, with which it defines this matcher. */
function watchCustomMatchers(): void {
  try {
    (chai.expect(0) as unknown as { toBeOneOf(values: unknown): void }).toBeOneOf([1]);
  } catch (error) {
    if (error instanceof Error && error.constructor !== Error && 'actual' in error) watchAssertionClass(error.constructor as typeof Error);
  }
}

/** A promise may have failed before `rejects` gets it, so no stack shows that matcher. */
function watchRejects(): void {
  const { prototype } = chai.Assertion;
  const original = Object.getOwnPropertyDescriptor(prototype, 'rejects');
  Object.defineProperty(prototype, 'rejects', {
    ...original,
    get(this: object): unknown {
      const subject: unknown = chai.util.flag(this, 'object');
      if (subject instanceof Promise) subject.catch(expectError);
      return original?.get?.call(this);
    },
  });
}

export function watchAssertionsOfVitest(): void {
  watchAssertionClass(chai.AssertionError);
  watchCustomMatchers();
  watchRejects();
}
