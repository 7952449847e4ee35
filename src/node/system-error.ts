/** Errors as Node makes them from the answers of an operating system. */
import { constants } from 'node:os';

/** Of libuv and its resolver, not of the operating system. */
const RESOLVER_ERRORS = { ENOTFOUND: -3008, EAI_AGAIN: -3001, ETIMEOUT: undefined } as const;

export type SystemErrorCode =
  | 'EADDRINUSE'
  | 'EADDRNOTAVAIL'
  | 'ECONNREFUSED'
  | 'ECONNRESET'
  | 'EHOSTUNREACH'
  | 'EPIPE'
  | 'ETIMEDOUT'
  | keyof typeof RESOLVER_ERRORS;

/** @param about follows the code in the message: `connect ECONNREFUSED 10.0.0.1:80`. */
export function systemError(
  code: SystemErrorCode,
  syscall: string,
  about = '',
  fields: Readonly<Record<string, unknown>> = {},
): NodeJS.ErrnoException {
  const errno = code === 'ENOTFOUND' || code === 'EAI_AGAIN' || code === 'ETIMEOUT' ? RESOLVER_ERRORS[code] : -constants.errno[code];
  return Object.assign(new Error(`${syscall} ${code}${about === '' ? '' : ` ${about}`}`), { errno, code, syscall, ...fields });
}
