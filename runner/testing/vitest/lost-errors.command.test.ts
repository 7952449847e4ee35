/** What a test would lose, or pass on to the next one, if other code catches its errors or its run ends early. */
// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { UserProject } from '../../fixtures/user-project.js';

const fixture = (name: string): string => readFileSync(join(import.meta.dirname, 'fixtures', name), 'utf8');
const SECRETS = { signingSecret: 'q7Xm2'.repeat(5), password: 'hunter2', url: 'https://rpc.example/v2/a1B2c3D4e5/call' };

const project = new UserProject({
  'caught.test.js': fixture('caught.js'),
  'after-failure.test.js': fixture('after-failure.js'),
  'service.js': fixture('service.js'),
  '.gitignore': 'private/',
  'private/local.json': JSON.stringify(SECRETS),
  'secret.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { readFileSync } from 'node:fs';
    const settings = JSON.parse(readFileSync('private/local.json', 'utf8'));
    simTest('signs', { seeds: 1 }, (sim) => sim.assert(false, 'sent ' + Object.values(settings).join(' and ')));`,
  'fetch.test.js': `import { simTest } from 'kelpie-dst/vitest';
    import { createServer } from 'node:http';
    simTest('fetches', { seeds: 1 }, async (sim) => {
      await sim.host('server', () => void createServer((request, response) => response.end()).listen(80)).listening();
      await fetch('http://server');
    });`,
});
afterAll(() => project.remove());

interface Result {
  readonly fullName: string;
  readonly title: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
}

function resultsOf(file: string): readonly Result[] {
  project.shell(`vitest run ${file} --reporter=json --outputFile=results.json`);
  const results: readonly Result[] = JSON.parse(project.read('results.json')).testResults[0].assertionResults;
  expect(results.filter(({ title, status }) => !title.startsWith(status))).toEqual([]);
  return results;
}

const messagesOf = (results: readonly Result[]): readonly string[] => results.flatMap(({ failureMessages }) => failureMessages);

test('a failed assertion fails the run, unless it is caught on purpose', () => {
  const messages = messagesOf(resultsOf('caught'));
  expect(messages).toHaveLength(17);
  for (const message of messages) expect(message).toContain('the error of a failed assertion has not reached the test');
});

test('a run that fails leaves no module waiting', () => {
  const messages = messagesOf(resultsOf('after-failure'));
  expect(messages).toHaveLength(4);
  for (const message of messages) expect(message).toMatch(/the bug[^]*Keep it: /);
});

test('the credentials of an ignored file are masked, even if the test has read it before the run', () => {
  const { output } = project.shell('vitest run secret; cat .kelpie-dst/cases/signs*');
  expect(output).toContain('sent *** and *** and https://rpc.example/v2/***/call');
  expect(output).not.toMatch(/q7Xm2|hunter2|a1B2c3/);
});

test('a pool in which fetch escapes is named', () => {
  expect(project.shell('vitest run fetch --pool=vmForks').output).toContain("Vitest's pool 'vmForks' is not supported");
});
