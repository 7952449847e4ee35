import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../../../src/node/loader/fixtures/projects.js';
import { changeSince, filesIn, withOutputs } from './inputs.js';

const FILES = { 'config/default.json': '{}', '.env.local': '', 'first.txt': '', 'other/report.json': '{ "acceptedFile": "" }' };
const inputsOf = (root: string) => ({ identity: {}, files: filesIn(root, join(root, 'out')) });

test.each(['.env', '.env.local', 'config/local.json'])('new content in %s is a change', (name) => {
  const root = projectWith(FILES);
  const before = inputsOf(root);
  writeFileSync(join(root, name), 'new');
  expect(changeSince(before, inputsOf(root))).toContain(name);
});

test('the output of each command and the results of another search are none', () => {
  const root = projectWith(FILES);
  const first = inputsOf(root);
  writeFileSync(join(root, 'first.txt'), 'stopped');
  writeFileSync(join(root, 'other/case.json'), '{}');
  writeFileSync(join(root, 'second.txt'), '');
  const second = inputsOf(root);
  expect(changeSince(first, second)).toBeUndefined();
  writeFileSync(join(root, 'second.txt'), 'stopped');
  expect(changeSince(withOutputs(first, second), inputsOf(root))).toBeUndefined();
});
