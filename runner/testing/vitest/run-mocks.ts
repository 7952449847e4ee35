/** Gives each run the mocks with which its test began. Vitest's own functions would also undo those of `beforeAll`. */
import { type MockInstance, vi } from 'vitest';
import type { Callable } from '../../../src/core/ambient.js';
import { runtimeConfig } from './internals.js';

type Undo = () => void;

function restorer(target: object, key: PropertyKey): Undo {
  const before = Object.getOwnPropertyDescriptor(target, key);
  return () => void (before === undefined ? Reflect.deleteProperty(target, key) : Reflect.defineProperty(target, key, before));
}

/** Call it before a run. Returns the function that undoes what the run has mocked. */
export function watchMocks(): Undo {
  const { spyOn, stubEnv, stubGlobal } = vi;
  const hadFakeTimers = vi.isFakeTimers();
  const mockedTime = vi.getMockedSystemTime();
  const undos: Undo[] = [];
  Object.assign(vi, {
    spyOn(target: object, key: PropertyKey, accessor?: 'get' | 'set'): unknown {
      const before: unknown =
        accessor === undefined ? Reflect.get(Object(target), key) : Object.getOwnPropertyDescriptor(target, key)?.[accessor];
      const spy = (spyOn as Callable)(target, key, accessor) as MockInstance;
      if (spy !== before) undos.unshift(() => spy.mockRestore());
      return spy;
    },
    stubEnv(name: string, value: string | undefined): unknown {
      undos.unshift(restorer(process.env, name));
      return stubEnv(name, value);
    },
    stubGlobal(name: PropertyKey, value: unknown): unknown {
      undos.unshift(restorer(globalThis, name));
      return stubGlobal(name, value);
    },
  });
  return () => {
    Object.assign(vi, { spyOn, stubEnv, stubGlobal });
    for (const undo of undos) undo();
    if (mockedTime === null) vi.useRealTimers();
    else {
      if (hadFakeTimers && !vi.isFakeTimers()) vi.useFakeTimers();
      vi.clearAllTimers();
      vi.setSystemTime(mockedTime);
    }
    if (runtimeConfig().mockReset) vi.resetAllMocks();
    else vi.clearAllMocks();
  };
}
