/** Password hashes are slow on purpose, and runs of one seed ask for the same ones, since their salts are the same. So a thread keeps the latest. */

const HASHES_MAX = 256;
/** Of a string or a buffer. Anything longer is no password, salt or hash. */
const LENGTH_MAX = 1_024;

const hashes = new Map<string, unknown>();

function textOfValue(value: unknown): string | undefined {
  if (value instanceof Uint8Array) return value.length > LENGTH_MAX ? undefined : `<${value.join()}>`;
  if (typeof value === 'string') return value.length > LENGTH_MAX ? undefined : JSON.stringify(value);
  return value === undefined || typeof value === 'number' || typeof value === 'boolean' ? String(value) : undefined;
}

const listOf = (texts: readonly (string | undefined)[]): string | undefined =>
  texts.includes(undefined) ? undefined : `[${texts.join()}]`;

function textOfArgument(value: unknown): string | undefined {
  const isOptions = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
  return isOptions ? listOf(Object.entries(value).flat().map(textOfValue)) : textOfValue(value);
}

/** Programs overwrite a key after its use. Buffer's own `slice` would not copy. */
const copyOf = (value: unknown): unknown => (value instanceof Uint8Array ? Uint8Array.prototype.slice.call(value) : value);

/** Names a call of a function whose result depends only on its arguments. Undefined unless these are short, plain data. */
export const hashCall = (name: string, args: readonly unknown[]): string | undefined => listOf([name, ...args.map(textOfArgument)]);

export const knownHash = (call: string | undefined): unknown => (call === undefined ? undefined : copyOf(hashes.get(call)));

/** Returns the result. */
export function keepHash<T>(call: string | undefined, result: T): T {
  if (call === undefined || textOfValue(result) === undefined) return result;
  if (hashes.size === HASHES_MAX) hashes.clear();
  hashes.set(call, copyOf(result));
  return result;
}
