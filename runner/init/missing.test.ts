import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Files, projectWith } from '../../src/node/loader/fixtures/projects.js';
import { missingText } from './missing.js';
import { serverBinaries } from './draft-servers.js';
import { repositoryOf, stormJob } from './workflow.js';
import { servicePackages } from './service-packages.js';

const MONGOOSE = { 'package.json': '{ "dependencies": { "mongoose": "9" } }' };

test.each<[string, string, Files, RegExp]>([
  ['nothing', 'file:k.tgz', { '.gitignore': '*.tgz\n!k.tgz\n' }, /^$/],
  ['nothing of a registry', '^0.5.0', { ...MONGOOSE, 'ci.yml': 'KELPIE_DST_MONGOD' }, /^$/],
  ['an ignored tarball', 'file:k.tgz', { '.gitignore': '*.tgz\n' }, /ignores the tarball .*git add --force \S*k\.tgz/],
  ['a tarball elsewhere', 'file:../k.tgz', { '../k.tgz': '' }, /outside the repository/],
  ['a deleted tarball', './other.tgz', {}, /does not exist/],
  ['an ignored lock file', 'file:k.tgz', { '.gitignore': 'package-lock.json', 'package-lock.json': '' }, /ignores the lock file/],
  ['a server in a workflow that was kept', 'file:k.tgz', MONGOOSE, /ci\.yml does not install mongod/],
])('a fresh runner lacks %s', (_, version, files, expected) => {
  const directory = projectWith({ 'k.tgz': '', 'ci.yml': '', ...files });
  execFileSync('git', ['init', '--quiet', directory]);
  const job = stormJob(serverBinaries(servicePackages(directory)));
  const workflow = join(directory, 'ci.yml');
  expect(missingText({ repository: repositoryOf(directory), job, workflow, source: { directory, version }, isInstalled: true })).toMatch(
    expected,
  );
});
