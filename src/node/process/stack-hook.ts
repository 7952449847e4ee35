/**
 * While programs run, `Error.prepareStackTrace` forwards to a plain object, and each process patches that object. To redefine a property of
 * `Error` at every switch between processes would make V8 visit all subclasses, of which each start of an application adds more.
 */
import type { Property } from './built-ins.js';

export const STACK_HOOK: { prepareStackTrace: unknown } = { prepareStackTrace: undefined };

export const FORWARDED_HOOK: PropertyDescriptor = {
  get: () => STACK_HOOK.prepareStackTrace,
  set: (given: unknown) => void (STACK_HOOK.prepareStackTrace = given),
  enumerable: false,
  configurable: true,
};

/** The changes that move the thread's current hook into `STACK_HOOK`. */
export function forwardingOfHook(): readonly Property[] {
  const value: unknown = Reflect.get(Error, 'prepareStackTrace');
  return [
    { target: STACK_HOOK, key: 'prepareStackTrace', descriptor: { value, writable: true, enumerable: true, configurable: true } },
    { target: Error, key: 'prepareStackTrace', descriptor: FORWARDED_HOOK },
  ];
}
