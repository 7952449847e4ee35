/** Gives each run the mocks with which its test began. Vitest's own functions would also undo those of `beforeAll`. */
import { type MockInstance, vi } from 'vitest';
import type { Callable } from '../../../src/core/ambient.js';
import { runtimeConfig } from './internals.js';

type Undo = () => void;

/** What a run has replaced, and Vitest would have left in place for the next test. */
export interface LeftMock {
  /** Such as `the spy on 'percent'`. */
  readonly name: string;
  /** The object that it is part of. */
  readonly target: object;
}

interface Replacement extends LeftMock {
  /** The option of Vitest that undoes it before each test. */
  readonly option: keyof typeof UNDONE_BY;
  isInPlace(): boolean;
}

/** A suite may call the function before each test, instead of setting the option. */
const UNDONE_BY = { restoreMocks: 'restoreAllMocks', unstubEnvs: 'unstubAllEnvs', unstubGlobals: 'unstubAllGlobals' } as const;

function restorer(target: object, key: PropertyKey): Undo {
  const before = Object.getOwnPropertyDescriptor(target, key);
  return () => void (before === undefined ? Reflect.deleteProperty(target, key) : Reflect.defineProperty(target, key, before));
}

function stubOf(option: Replacement['option'], target: object, key: PropertyKey): Replacement {
  const before: unknown = Object.getOwnPropertyDescriptor(target, key)?.value;
  const isInPlace = (): boolean => Object.getOwnPropertyDescriptor(target, key)?.value !== before;
  return { name: `the stub of '${String(key)}'`, target, option, isInPlace };
}

/** Call it before a run. Returns the function that undoes what the run has mocked, and returns what of that the run has left. */
export function watchMocks(): () => readonly LeftMock[] {
  const { spyOn, stubEnv, stubGlobal, restoreAllMocks, unstubAllEnvs, unstubAllGlobals } = vi;
  const originals = { spyOn, stubEnv, stubGlobal, restoreAllMocks, unstubAllEnvs, unstubAllGlobals };
  const hadFakeTimers = vi.isFakeTimers();
  const mockedTime = vi.getMockedSystemTime();
  const undos: Undo[] = [];
  const replacements: Replacement[] = [];
  const called = new Set<string>();
  for (const name of Object.values(UNDONE_BY)) vi[name] = () => (called.add(name), originals[name]());
  Object.assign(vi, {
    spyOn(target: object, key: PropertyKey, accessor?: 'get' | 'set'): unknown {
      const current = (): unknown =>
        accessor === undefined ? Reflect.get(Object(target), key) : Object.getOwnPropertyDescriptor(target, key)?.[accessor];
      const before = current();
      const spy = (spyOn as Callable)(target, key, accessor) as MockInstance;
      if (spy === before) return spy;
      undos.unshift(() => spy.mockRestore());
      // A spy without an implementation changes nothing.
      const isInPlace = (): boolean => spy.getMockImplementation() !== undefined && current() === spy;
      replacements.push({ name: `the spy on '${String(key)}'`, target, option: 'restoreMocks', isInPlace });
      return spy;
    },
    stubEnv(name: string, value: string | undefined): unknown {
      undos.unshift(restorer(process.env, name));
      replacements.push(stubOf('unstubEnvs', process.env, name));
      return stubEnv(name, value);
    },
    stubGlobal(name: PropertyKey, value: unknown): unknown {
      undos.unshift(restorer(globalThis, name));
      replacements.push(stubOf('unstubGlobals', globalThis, name));
      return stubGlobal(name, value);
    },
  });
  return () => {
    Object.assign(vi, originals);
    const left: LeftMock[] = replacements.filter(
      (one) => !runtimeConfig()[one.option] && !called.has(UNDONE_BY[one.option]) && one.isInPlace(),
    );
    if (vi.isFakeTimers() && !hadFakeTimers) left.push({ name: 'the fake timers', target: globalThis });
    for (const undo of undos) undo();
    if (mockedTime === null) vi.useRealTimers();
    else {
      if (hadFakeTimers && !vi.isFakeTimers()) vi.useFakeTimers();
      vi.clearAllTimers();
      vi.setSystemTime(mockedTime);
    }
    if (runtimeConfig().mockReset) vi.resetAllMocks();
    else vi.clearAllMocks();
    return left;
  };
}
