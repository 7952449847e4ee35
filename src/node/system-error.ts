/** Errors as Node makes them from the answers of an operating system. */
import { constants } from 'node:os';

export function systemError(code: keyof typeof constants.errno, syscall: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${syscall} ${code}`), { errno: -constants.errno[code], code, syscall });
}
