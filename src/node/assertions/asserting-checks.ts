/** Tells a check that consists of assertions from one that returns undefined because it has found nothing yet, or lacks its `return`. */

const VITEST_EXPECT = Symbol.for('expect-global');

/** Other libraries count no calls. Compilers rename an import, so the names of methods count too. */
const CALLS_ASSERTION = /\b(?:assert|expect)\d*\b\)?[.(]|\b(?:ok|equal|notEqual|(?:notS|s)trictEqual|(?:notD|d)eep(?:Strict)?Equal)\)?\(/;
const RETURNS_VALUE = /\breturn\b[ \t]*[^\s;}]/;

function assertionCalls(): number {
  const expect = Reflect.get(globalThis, VITEST_EXPECT) as { getState(): { readonly assertionCalls: number } } | undefined;
  return expect?.getState().assertionCalls ?? 0;
}

/** See `Environment.watchAssertions`. */
export function watchAssertions(check: () => unknown): (hasFailedBefore: boolean) => boolean {
  const before = assertionCalls();
  return (hasFailedBefore) =>
    !RETURNS_VALUE.test(String(check)) && (hasFailedBefore || assertionCalls() > before || CALLS_ASSERTION.test(String(check)));
}
