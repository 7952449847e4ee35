// @own-process It resets the modules.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Edit } from '../../../src/core/known-bug.js';
import { withSourceFiles } from '../../runs/source-frames.js';
import { cacheBundle } from './bundle-cache.js';
import { editedModule } from './edited-module.js';
import { pathOfEdit } from './edited-source.js';
import { packageRoot } from '../../tla/model-checkers/package-root.js';

const FILE = 'primitives/lane.ts';
const ENTRY = `src/kelpie/${FILE}`;
const load = (...edits: readonly Edit[]) => editedModule(ENTRY, edits, new Map());

/** A thread reads each source only once. */
async function cachedInNewThread(name: string): Promise<string | undefined> {
  vi.resetModules();
  return (await import('./bundle-cache.js')).cachedCode(name);
}

test('a stack names the line of the unedited file, even below an edit that adds lines', async () => {
  const original = 'return result;';
  const { Lane } = await load(
    { file: FILE, original: 'const result =', replacement: '\n\n\nconst result =' },
    { file: FILE, original, replacement: "\n\nthrow new Error('planted');" },
  );
  const path = pathOfEdit({ file: FILE });
  const line =
    readFileSync(path, 'utf8')
      .split('\n')
      .findIndex((text) => text.includes(original)) + 1;
  // Vitest would rewrite the stack.
  const { prepareStackTrace } = Error;
  Error.prepareStackTrace = (_, frames) =>
    frames.map((frame) => `at ${frame.getFileName()}:${frame.getLineNumber()}:${frame.getColumnNumber()}`).join('\n');
  try {
    new Lane().run(async () => undefined);
    expect.unreachable();
  } catch (error) {
    expect(withSourceFiles(error.stack)).toContain(`${path}:${line}:`);
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
  }
});

test.each([
  [
    { file: FILE, original: 'no such text' },
    "an edit no longer fits src/kelpie/primitives/lane.ts: 'no such text' must occur once, and occurs 0 times",
  ],
  [{ file: FILE, original: 'result' }, "'result' must occur once"],
  [{ file: FILE, original: 'result =' }, 'the edited source does not compile'],
  [{ file: 'primitives/stop-signal.ts', original: 'this.#raised = true;' }, 'an edit of primitives/stop-signal.ts can have no effect'],
])('the edit %j is rejected', async (edit, message) => {
  await expect(load({ ...edit, replacement: '' })).rejects.toThrow(message);
});

test('a cached bundle is used only while its sources are the same', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'edited-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const source = join(directory, 'source.ts');
  writeFileSync(source, 'one');
  await cacheBundle('test', { code: 'code', map: '{}', inputs: [relative(packageRoot(), source)] });
  expect(await cachedInNewThread('test')).toBe('code');
  writeFileSync(source, 'two');
  expect(await cachedInNewThread('test')).toBeUndefined();
});
