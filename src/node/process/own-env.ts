/** `process.env` of one process: its values are strings, and `TZ` sets its time zone. */
import { noteSecrets } from '../../core/secrets/known-secrets.js';
import { typeError } from '../fs/errors.js';
import { noteVariable } from '../real-inputs.js';

export type Env = Record<string, string | undefined>;

const wrongDescriptor = (why: string): TypeError => typeError('ERR_INVALID_OBJECT_DEFINE_PROPERTY', `'process.env' ${why} descriptor`);

/** Throws a TypeError for a symbol, as Node does. */
const asString = (value: unknown): string => ''.concat(value as string);

/** @param zoneChanged called with each new value of `TZ` */
export function ownEnv(given: Readonly<Record<string, unknown>>, zoneChanged: (name: string | undefined) => void): Env {
  const values: Env = {};
  const set = (key: string | symbol, value: unknown): true => {
    const [name, string] = [asString(key), asString(value)];
    if (name !== '') Object.defineProperty(values, name, { value: string, writable: true, enumerable: true, configurable: true });
    if (name === 'TZ') zoneChanged(string);
    noteSecrets(name, string);
    return true;
  };
  for (const name in given) if (given[name] !== undefined) set(name, given[name]);
  const env: Env = new Proxy(values, {
    get(_values, key, receiver) {
      const value: unknown = Reflect.get(values, key, receiver);
      if (typeof key === 'string' && (value === undefined || typeof value === 'string')) noteVariable(key, value);
      return value;
    },
    // An object that inherits from it gets the property itself.
    set: (_values, key, value, receiver) => (receiver === env ? set(key, value) : Reflect.set({}, key, value, receiver)),
    defineProperty(_values, key, descriptor) {
      if ('get' in descriptor || 'set' in descriptor) throw wrongDescriptor('does not accept an accessor(getter/setter)');
      if (descriptor.configurable === true && descriptor.writable === true && descriptor.enumerable === true)
        return set(key, descriptor.value);
      throw wrongDescriptor('only accepts a configurable, writable, and enumerable data');
    },
    deleteProperty(_values, key) {
      if (key === 'TZ') zoneChanged(undefined);
      return Reflect.deleteProperty(values, key);
    },
  });
  return env;
}
