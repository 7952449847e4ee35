/** Errors with the fields and messages that Node gives them. Numbers and texts are those of Linux on every machine. */
import { inspect } from 'node:util';

const SYSTEM_ERRORS: Readonly<Record<string, readonly [errno: number, text: string]>> = {
  EPERM: [-1, 'operation not permitted'],
  ENOENT: [-2, 'no such file or directory'],
  EIO: [-5, 'i/o error'],
  EBADF: [-9, 'bad file descriptor'],
  EAGAIN: [-11, 'resource temporarily unavailable'],
  EACCES: [-13, 'permission denied'],
  EBUSY: [-16, 'resource busy or locked'],
  EEXIST: [-17, 'file already exists'],
  ENOTDIR: [-20, 'not a directory'],
  EISDIR: [-21, 'illegal operation on a directory'],
  EINVAL: [-22, 'invalid argument'],
  EMFILE: [-24, 'too many open files'],
  ENOSPC: [-28, 'no space left on device'],
  EROFS: [-30, 'read-only file system'],
  ENAMETOOLONG: [-36, 'name too long'],
  ENOTEMPTY: [-39, 'directory not empty'],
  ELOOP: [-40, 'too many symbolic links encountered'],
};

/** Whether this is the name of an error of the operating system that a file operation can have. */
export const isSystemCode = (code: unknown): code is string => typeof code === 'string' && Object.hasOwn(SYSTEM_ERRORS, code);

const errnoOf = (code: string): number => SYSTEM_ERRORS[code]?.[0] ?? -1;

export function systemError(code: string, syscall: string, path?: string, dest?: string): NodeJS.ErrnoException {
  const text = SYSTEM_ERRORS[code]?.[1] ?? 'unknown error';
  const names = path === undefined ? '' : dest === undefined ? ` '${path}'` : ` '${path}' -> '${dest}'`;
  return Object.assign(new Error(`${code}: ${text}, ${syscall}${names}`), {
    errno: errnoOf(code),
    code,
    syscall,
    ...(path === undefined ? {} : { path }),
    ...(dest === undefined ? {} : { dest }),
  });
}

function coded<T extends Error>(error: T, code: string): T & { code: string } {
  const { name } = error;
  const stack = error.stack?.replace(name, `${name} [${code}]`);
  Object.defineProperty(error, 'stack', { value: stack, configurable: true, writable: true });
  const toString = (): string => `${name} [${code}]: ${error.message}`;
  Object.defineProperty(error, 'toString', { value: toString, configurable: true, writable: true });
  return Object.assign(error, { code });
}

/** What a message of Node says about a value of the wrong type. */
function received(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === 'function') return `function ${value.name}`;
  if (typeof value === 'object') {
    const name = (value.constructor as { readonly name?: string } | undefined)?.name;
    return name === undefined || name === '' ? inspect(value, { depth: -1 }) : `an instance of ${name}`;
  }
  const text = inspect(value, { colors: false });
  return `type ${typeof value} (${text.length > 28 ? `${text.slice(0, 25)}...` : text})`;
}

const kindOf = (name: string): string => (name.includes('.') ? 'property' : 'argument');

export const wrongType = (name: string, expected: string, value: unknown): TypeError =>
  coded(new TypeError(`The "${name}" ${kindOf(name)} must be ${expected}. Received ${received(value)}`), 'ERR_INVALID_ARG_TYPE');

export const wrongValue = (name: string, value: unknown, reason = 'is invalid'): TypeError =>
  coded(new TypeError(`The ${kindOf(name)} '${name}' ${reason}. Received ${inspect(value)}`), 'ERR_INVALID_ARG_VALUE');

export function outOfRange(name: string, range: string, value: number | bigint): RangeError {
  const grouped = Number.isInteger(value) && Math.abs(Number(value)) > 2 ** 32;
  const text = grouped ? String(value).replaceAll(/\B(?=(?:\d{3})+$)/g, '_') : inspect(value);
  return coded(new RangeError(`The value of "${name}" is out of range. It must be ${range}. Received ${text}`), 'ERR_OUT_OF_RANGE');
}

export const stateError = (code: string, message: string): Error => coded(new Error(message), code);

export const typeError = (code: string, message: string): TypeError => coded(new TypeError(message), code);

export class AbortError extends Error {
  override readonly name = 'AbortError';
  readonly code = 'ABORT_ERR';
  constructor(signal: AbortSignal) {
    super('The operation was aborted', { cause: signal.reason });
  }
}

const FILE_ERRORS: Readonly<Record<string, string>> = {
  ERR_FS_EISDIR: 'Path is a directory',
  ERR_FS_CP_EINVAL: 'Invalid src or dest',
  ERR_FS_CP_EEXIST: 'Target already exists',
  ERR_FS_CP_DIR_TO_NON_DIR: 'Cannot overwrite non-directory with directory',
  ERR_FS_CP_NON_DIR_TO_DIR: 'Cannot overwrite directory with non-directory',
};

/** An error that Node's own code for `rm` and `cp` makes. */
export function fileError(key: string, systemCode: string, syscall: string, message: string, path: string): Error {
  const info = { message, path, syscall, errno: -errnoOf(systemCode), code: systemCode };
  const error = new Error(`${FILE_ERRORS[key] ?? key}: ${syscall} returned ${systemCode} (${message}) ${path}`);
  Object.defineProperty(error, 'name', { value: 'SystemError', configurable: true, writable: true });
  return Object.assign(error, { code: key, info, errno: info.errno, syscall, path });
}
