/** A host function imports the real `fs.constants`, and the simulated disk reads flags as Linux does. */
import { constants } from 'node:fs';
import { FILE_FLAGS, translateFlags } from './constants.js';

const IS_LIKE_LINUX = constants.O_CREAT === FILE_FLAGS.O_CREAT && constants.O_DIRECTORY === FILE_FLAGS.O_DIRECTORY;

const toLinux = (flags: number): number => translateFlags(flags, constants, FILE_FLAGS);

/** @param name of a function of `fs` */
export function withLinuxFlags(name: string, args: readonly unknown[]): readonly unknown[] {
  if (IS_LIKE_LINUX) return args;
  return args.map((given, at) => {
    if (typeof given === 'number' && at === 1 && (name === 'open' || name === 'openSync')) return toLinux(given);
    if (typeof given !== 'object' || given === null) return given;
    const option = ['flag', 'flags'].find((key) => typeof Reflect.get(given, key) === 'number');
    return option === undefined ? given : { ...given, [option]: toLinux(Reflect.get(given, option) as number) };
  });
}
