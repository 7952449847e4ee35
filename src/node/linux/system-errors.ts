/** The numbers by which libuv reports errors on Linux. Node names the errors of sockets through `util.getSystemErrorName`. */
import { getSystemErrorMap } from 'node:util';
import type { Call } from '../../core/ambient.js';
import { NOT_PROVIDED } from '../../sim/guard/gate.js';
import { ERRNO } from './constants.js';

/** With those that `os.constants` leaves out. All other errors are libuv's own, and have one number everywhere. */
const NUMBERS: Readonly<Record<string, number>> = {
  ...ERRNO,
  EFTYPE: 4_028,
  EHOSTDOWN: 112,
  ENONET: 64,
  EREMOTEIO: 121,
  ESHUTDOWN: 108,
  ESOCKTNOSUPPORT: 94,
  EUNATCH: 49,
};

export const SYSTEM_ERRORS: ReadonlyMap<number, readonly [name: string, message: string]> = new Map(
  [...getSystemErrorMap()].map(([real, error]) => [-(NUMBERS[error[0]] ?? -real), error]),
);

/** By the names of their rules in the guard. */
export const ERROR_LOOKUPS: Readonly<Record<string, (call: Call) => unknown>> = {
  'util.getSystemErrorMap': () => structuredClone(SYSTEM_ERRORS),
  'util.getSystemErrorName': ({ args }) => SYSTEM_ERRORS.get(args[0] as number)?.[0] ?? NOT_PROVIDED,
  'util.getSystemErrorMessage': ({ args }) => SYSTEM_ERRORS.get(args[0] as number)?.[1] ?? NOT_PROVIDED,
};
