/** Builds `dist/` before the tests of the command, so that they never test an old build. The build skips itself when it is current. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

/** Each project of Vitest loads its own copy of this module. */
const BUILT = Symbol.for('kelpie-dst.built');

export default function buildOnce(): void {
  if (BUILT in globalThis) return;
  Reflect.set(globalThis, BUILT, true);
  const root = join(import.meta.dirname, '..', '..');
  const { status, stdout, stderr } = spawnSync(process.execPath, ['tools/build.js'], { cwd: root, encoding: 'utf8' });
  if (status !== 0) throw new Error(`the build failed with exit code ${status}:\n${stdout}${stderr}`);
}
