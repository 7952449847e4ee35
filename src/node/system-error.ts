/** Errors as Node makes them from the answers of an operating system. */
import { ERRNO } from './linux/constants.js';

export function systemError(code: keyof typeof ERRNO, syscall: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${syscall} ${code}`), { errno: -ERRNO[code], code, syscall });
}
