/**
 * Refuses changes of the real disk through functions of `fs` that were saved before the guard was installed. Synchronous ones start nothing that
 * `escapes.ts` could notice, so the native module below them is guarded. Reads pass: module loaders make them through the same functions.
 */
import { asObject, builtin, eachRule, framesBelow, memberOf, type Rule, rules } from './gate.js';
import type { Section } from './swap.js';
import type { Callable } from '../../core/ambient.js';

const CHANGES = [
  'mkdir',
  'mkdtemp',
  'rename',
  'link',
  'symlink',
  'unlink',
  'rmdir',
  'rmSync',
  'copyFile',
  'cpSyncOverrideFile',
  'cpSyncCopyDir',
  'chmod',
  'chown',
  'lchown',
  'utimes',
  'lutimes',
];
/** These take a descriptor. `writeFileUtf8` also takes a path. */
const CHANGES_OF_OPEN_FILES = ['writeFileUtf8', 'writeBuffer', 'writeBuffers', 'writeString', 'ftruncate', 'fchmod', 'fchown', 'futimes'];
/** Loaders write their caches when a host function calls `require`. */
const LOADER_FRAME = /^node:internal\/modules\/|[\\/]jest-runtime[\\/]/;
const FRAMES_MAX = 30;

const REMEDY =
  "a function of fs was saved before the simulation began. In a test, import 'kelpie-dst/vitest' first, or start the program as a module: sim.host(name, './main.js')";

const isForLoader = (): boolean => framesBelow(isForLoader, FRAMES_MAX).some((frame) => LOADER_FRAME.test(frame.getFileName() ?? ''));

const isOutput = ([descriptor]: readonly unknown[]): boolean => descriptor === 1 || descriptor === 2;

function opensToRead([, flags]: readonly unknown[]): boolean {
  const changing = ['O_WRONLY', 'O_RDWR', 'O_CREAT', 'O_TRUNC'].map((name) => Number(memberOf(memberOf(builtin('fs'), 'constants'), name)));
  return changing.every((flag) => (Number(flags) & flag) === 0);
}

let native: object | undefined;

function nativeFiles(): object | undefined {
  const process = builtin('process');
  const binding = memberOf(process, 'binding');
  if (typeof binding === 'function') native ??= asObject(Reflect.apply(binding as Callable, process, ['fs']));
  return native;
}

const refused = (passes: (args: readonly unknown[]) => boolean): Rule => ({
  kind: 'refused',
  api: 'the real file system',
  remedy: REMEDY,
  passes,
});

export const realDiskSection: Section = rules('the native module fs', nativeFiles, {
  ...eachRule(CHANGES, () => refused(isForLoader)),
  ...eachRule(CHANGES_OF_OPEN_FILES, () => refused((args) => isOutput(args) || isForLoader())),
  ...eachRule(['open', 'openFileHandle'], () => refused((args) => opensToRead(args) || isForLoader())),
});
