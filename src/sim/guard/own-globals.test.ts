/** Each process has its own classes of `fetch`, whatever the test around the simulation does with the global ones. */
// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import { expect, test } from 'vitest';
import type { Ambient } from '../../core/ambient.js';
import { Guard, keepStandIns } from './guard.js';

// As on Node 20, so that every version tests it.
Object.defineProperty(globalThis, 'FormData', {
  get() {
    Object.defineProperty(globalThis, 'FormData', { value: 'loaded', writable: true });
    return 'loaded';
  },
});
keepStandIns();

/** Reads a global during a run: first outside of any process, then in one. */
function readInRun(name: string) {
  let current: Ambient | undefined;
  const guard = new Guard({ mode: 'adopt', current: () => current, refused: () => undefined });
  guard.install();
  try {
    const outside: unknown = Reflect.get(globalThis, name);
    current = { provide: (api: string) => `own ${api}` } as unknown as Ambient;
    return { outside, inside: Reflect.get(globalThis, name) as unknown };
  } finally {
    guard.uninstall();
  }
}

test('after the first read of a lazy global', () => {
  expect(readInRun('FormData')).toEqual({ outside: 'loaded', inside: 'own FormData' });
  expect(readInRun('Response')).toEqual({ outside: Response, inside: 'own Response' });
});

test('after an assignment', () => {
  Reflect.set(globalThis, 'Headers', 'assigned');
  expect(readInRun('Headers')).toEqual({ outside: 'assigned', inside: 'own Headers' });
});

test('after a redefinition', () => {
  Object.defineProperty(globalThis, 'Request', { value: 'redefined' });
  expect(readInRun('Request')).toEqual({ outside: 'redefined', inside: 'own Request' });
});

test("a test's fake of a global that processes lack still reaches them", () => {
  Object.defineProperty(globalThis, 'localStorage', { value: 'fake', configurable: true });
  expect(readInRun('localStorage')).toEqual({ outside: 'fake', inside: 'fake' });
});
