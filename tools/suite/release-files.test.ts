import { expect, test } from 'vitest';
import { releaseFiles } from './release-files.js';

const SUPPORT = [
  { path: 'src/fixtures/effort.ts', text: "export const scaled = 1, fullUnless = ['full'];" },
  { path: 'runner/fixtures/sizes.ts', text: "import { scaled } from '../../src/fixtures/effort.js';" },
  { path: 'runner/fixtures/project.ts', text: '' },
];
const TAGGED = "import './fixtures/project.js'; test('a', { tags: 'full' });";

test.each([
  ['runner/a.test.ts', "test('a', { tags: 'slow' });", undefined],
  ['runner/a.test.ts', TAGGED, 'tagged'],
  ['runner/a.test.ts', "import { fullUnless } from '../src/fixtures/effort.js';", 'tagged'],
  ['runner/a.test.ts', `import './fixtures/sizes.js'; ${TAGGED}`, 'whole'],
  ['runner/a.command.test.ts', TAGGED, 'tagged'],
  ['tools/manual/a.test.ts', TAGGED, undefined],
])('%s with %j runs as %s', (path, text, selection) => {
  const files = releaseFiles([{ path, text }, ...SUPPORT]);
  expect(files).toEqual({ whole: [], tagged: [], ...(selection && { [selection]: [path] }) });
});
