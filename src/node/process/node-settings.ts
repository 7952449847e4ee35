/** Settings that Node keeps in variables of its modules, as the properties of one object, so that `built-ins.ts` can watch and undo them. */
import buffer from 'node:buffer';
import events from 'node:events';
import stream from 'node:stream';

type Setting = readonly [read: () => unknown, write: (value: number) => unknown];

const { getDefaultHighWaterMark, setDefaultHighWaterMark } = stream;

const accessor = (owner: object, key: string): Setting => [() => Reflect.get(owner, key), (value) => Reflect.set(owner, key, value)];

const highWaterMark = (isObjectMode: boolean): Setting => [
  () => getDefaultHighWaterMark(isObjectMode),
  (value) => setDefaultHighWaterMark(isObjectMode, value),
];

const SETTINGS: Readonly<Record<PropertyKey, Setting>> = {
  defaultMaxListeners: accessor(events, 'defaultMaxListeners'),
  inspectMaxBytes: accessor(buffer, 'INSPECT_MAX_BYTES'),
  bytesHighWaterMark: highWaterMark(false),
  objectsHighWaterMark: highWaterMark(true),
};

export const nodeSettings: object = new Proxy(SETTINGS, {
  getOwnPropertyDescriptor: (settings, key) => ({ value: settings[key]?.[0](), writable: true, enumerable: true, configurable: true }),
  defineProperty(settings, key, { value }) {
    settings[key]?.[1](value as number);
    return true;
  },
});
