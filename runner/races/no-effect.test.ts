// @module-tag slow
// @without-recorded-runs
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { projectWith } from '../../src/node/loader/fixtures/projects.js';
import { searchHere } from './fixtures/search.js';

test.each([
  ["''", {}, true],
  ['String(likes)', {}, undefined],
  ["request.method === 'GET' ? String(likes) : ''", { likes: ['GET', '/'] }, undefined],
])('a service that counts in memory and responds with %s', async (body, more, hasNoEffect) => {
  const app = `let likes = 0;
    require('http').createServer((request, response) => { if (request.method === 'POST') likes++; response.end(${body}); }).listen(3000);`;
  const file = join(projectWith({ 'app.cjs': app }), 'app.races.js');
  const report = await searchHere({ app: './app.cjs', instances: 1, requests: { like: ['POST', '/'], ...more } }, file);
  expect([report.hasNoEffect, report.findings]).toEqual([hasNoEffect, []]);
});
