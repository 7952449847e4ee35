import { expect, test } from 'vitest';
import { publicTests } from './public-tests.js';

const ENTRY = 'runner/entries/index.ts';
const SUPPORT = [
  { path: 'runner/fixtures/project.ts', text: "import 'node:fs'; import '../entries/index.js';" },
  { path: 'runner/fixtures/inner.ts', text: "import '../cases/draw.js';" },
];

test.each([
  ['examples/a/a.test.ts', "import 'kelpie-dst';", true],
  ['runner/a.command.test.ts', "import 'node:child_process';", true],
  ['runner/a.test.ts', "import './entries/index.js'; import type { Case } from './cases/draw.js';", true],
  ['runner/a.test.ts', "import './fixtures/project.js';", true],
  ['runner/a.test.ts', "import './entries/index.js'; import './cases/draw.js';", false],
  ['runner/a.command.test.ts', "import './fixtures/inner.js';", false],
  ['runner/a.command.test.ts', "await import(built('runner/cases/draw.js'));", false],
  ['runner/a.test.ts', "import 'node:fs';", false],
  ['bench/a.command.test.ts', '', false],
])('%s with %j is public: %s', (path, text, isPublic) => {
  expect(publicTests([{ path, text }, ...SUPPORT], [ENTRY])).toEqual(isPublic ? [path] : []);
});
