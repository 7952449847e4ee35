/** Every option of a description and of `checkRaces` changes the report. The names come from the warning about an unknown one. */
// @module-tag slow
import { afterAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { PROGRAM_OPTIONS } from '../../src/simulation-api/host-options.js';
import { UserProject } from '../fixtures/user-project.js';

const post = { operationId: 'add', parameters: [{ name: 'name', in: 'path', example: 'denied' }] };
const project = new UserProject({
  'app.cjs': `const fs = require('fs');
    require('http').createServer((request, response) => {
      if (request.url.includes('denied') || request.headers.denied) return response.writeHead(401).end();
      if (request.url === '/late') setTimeout(() => fs.writeFileSync('late', ''), 30_000);
      else fs.writeFileSync('done', request.url, { flush: true });
      response.end(request.url === '/declines' ? '{"ok":false}' : '');
    }).listen(80);`,
  'fails.cjs': "throw new Error('another program');",
  'api.json': JSON.stringify({ openapi: '3.0.0', paths: { '/{name}': { post } } }),
  'session.har': JSON.stringify({ log: { entries: [{ request: { method: 'POST', url: 'http://localhost/denied' } }] } }),
});
afterAll(() => project.remove());

function outcomeOf(description: object, options: object = {}): string {
  const requests = { one: ['POST', '/one'], two: ['POST', '/two'] };
  project.write({
    'app.races.js': `export default ${JSON.stringify({ app: './app.cjs', requests, ...description })};`,
    'check.js': `import { checkRaces } from 'kelpie-dst';
      const report = checkRaces('./app.races.js', ${JSON.stringify({ triples: 0, workers: 1, ...options })});
      console.log(await report.then(JSON.stringify, String));`,
  });
  return project.shell('node check.js').output;
}

/** A value, what the outcome shows only with it, and what else the description needs for that. */
type Cases = Record<string, [value: unknown, shows: RegExp, given?: object]>;

const OF_DESCRIPTION: Cases = {
  app: ['./fails.cjs', /another program/],
  hosts: [{ other: './fails.cjs' }, /another program/],
  url: ['http://app/denied', /401/],
  setUp: [[['POST', '/denied']], /setUp has failed/],
  requests: [{ three: ['POST', '/denied'] }, /three .* 401/],
  openapi: ['./api.json', /add .* 401/],
  har: ['./session.har', /denied.* 401/],
  headers: [{ denied: 'yes' }, /gets 401/],
  parameters: [{ name: 'denied-too' }, /denied-too/, { openapi: './api.json' }],
  ignore: [['*done*'], /changes nothing that is compared|no request writes/],
  bestEffort: [['file /app/dome'], /in 'bestEffort' matched nothing/],
  events: [[['one', 'two']], /webhook-out-of-order/],
  retried: [['nobody'], /'retried': there is no request 'nobody'/],
  redelivers: [{ nobody: false }, /'redelivers' names 'nobody'/],
  gracePeriodMs: [-1, /'gracePeriodMs' must be/],
  skip: [['burst'], /burst, because of 'skip'/],
  instances: [1, /"onTwoInstances":0/],
  settleMs: [100, /later than trials wait/, { requests: { one: ['POST', '/one'], late: ['POST', '/late'] } }],
  rules: [{ never: { always: 'select 1' } }, /rule 'never'/],
  drainMs: [-1, /'drainMs' must be/],
  diskBytes: [-1, /'diskBytes' must be/],
  date: ['soon', /'date' must be/],
  data: [{ nobody: { db: './a.sql' } }, /nobody/],
  looseResponses: [['nobody'], /'looseResponses': there is no request 'nobody'/],
  rejections: [[{}], /'rejections' must be/],
  failsOnCrash: ['no', /failsOnCrash must be true or false/],
};
const OF_CHECK: Cases = {
  only: [['one'], /"pairs":1\b/],
  seed: [5, /"seed":5/],
  triples: [2, /"triples":2/],
  cold: [true, /because of --cold/],
  failFast: [true, /because of --fail-fast/, { requests: { late: ['POST', '/late'] }, settleMs: 40_000 }],
  failOn: ['warning', /"failOn":"warning"|RacesFound/],
  // No report may depend on a valid number.
  workers: [0, /--workers/],
};

let usual: string | undefined;

describe.each([
  ['defineRaces', OF_DESCRIPTION, (options: object, given?: object) => outcomeOf({ ...given, ...options })],
  ...fullOnly(['checkRaces', OF_CHECK, (options: object, given?: object) => outcomeOf({ ...given }, options)]),
])('%s', (_name, cases, observe) => {
  test('has a case for each of its own options', () => {
    const names = /Its options are ([\w, ]*\w)/.exec(observe({ unknown: 1 }))?.[1].split(', ');
    expect(names?.filter((name) => !(name in PROGRAM_OPTIONS)).sort()).toEqual(Object.keys(cases).sort());
  });

  test.each(Object.entries(cases))('%s has its effect', { tags: 'full' }, (option, [value, shows, given]) => {
    expect(given === undefined ? (usual ??= observe({})) : observe({}, given)).not.toMatch(shows);
    expect(observe({ [option]: value }, given)).toMatch(shows);
  });
});
