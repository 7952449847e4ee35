/** The parts of Node's modules that describe the platform, as they are on x64 Linux. */
import { constants as cryptoConstants } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import { DLOPEN, ERRNO, FILE_FLAGS, FILE_MODES, SIGNALS } from './constants.js';
import type { PlatformFacts } from './platform-facts.js';

const withoutPrototype = <T extends object>(values: T): T => Object.assign(Object.create(null) as object, values);

const portableFileConstants = Object.entries(fs.constants)
  .filter(([name]) => !/^(?:O_|S_I)/.test(name))
  // These flags exist everywhere, and have a value only on Windows.
  .map(([name, value]) => [name, name.startsWith('UV_FS_O_') ? 0 : value] as const);

export const FS_CONSTANTS = withoutPrototype({ ...Object.fromEntries(portableFileConstants), ...FILE_FLAGS, ...FILE_MODES });

/** Like Node's own functions, it becomes its result in a string. */
const printing = (read: () => string): (() => string) => Object.assign(read, { [Symbol.toPrimitive]: read });

/** What replaces the members of `node:os`. */
export const osMembers = (facts: () => PlatformFacts): object => ({
  EOL: '\n',
  devNull: '/dev/null',
  constants: withoutPrototype({
    ...os.constants,
    dlopen: withoutPrototype(DLOPEN),
    errno: withoutPrototype(ERRNO),
    signals: Object.freeze(withoutPrototype(SIGNALS)),
  }),
  platform: printing(() => facts().platform),
  arch: printing(() => facts().arch),
  type: printing(() => facts().type),
  machine: printing(() => facts().machine),
});

/** `node:constants`. */
export const constantsModule = (): object =>
  Object.freeze({ ...DLOPEN, ...ERRNO, ...os.constants.priority, ...SIGNALS, ...FS_CONSTANTS, ...cryptoConstants });
