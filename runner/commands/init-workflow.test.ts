import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { repositoryOf, workflowOf } from './init-workflow.js';

test('packages whose paths give the same name each get a workflow, and keep it', () => {
  const root = projectWith({ '.git/HEAD': '' });
  const written = ['apps/web-api', 'apps/web/api', 'apps/web-api', 'apps/web/api'].map((directory) => {
    const { path, text } = workflowOf(join(root, directory), repositoryOf(join(root, directory)));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return basename(path);
  });
  const names = ['simulation-apps-web-api.yml', 'simulation-apps-web-api-2.yml'];
  expect(written).toEqual([...names, ...names]);
});
