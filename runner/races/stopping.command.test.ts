/** A search that ends early says what it has found and what is left, and is never a pass. */
// @module-tag slow
import { afterAll, expect, test, vi } from 'vitest';
import { UserProject } from '../fixtures/user-project.js';
import { SEARCH, start, TILLS } from './fixtures/tills.js';

const project = new UserProject({
  ...TILLS,
  // The command's clock jumps by two hours when it prints the phase, so no test depends on the speed of the machine.
  'jump.cjs': `if (require('node:worker_threads').isMainThread) {
    const now = performance.now.bind(performance);
    const write = process.stderr.write.bind(process.stderr);
    process.stderr.write = (text, ...rest) => {
      if (String(text).startsWith(process.env.PHASE)) performance.now = () => now() + 7_200_000;
      if (String(text).startsWith(process.env.LATE_PHASE)) performance.now = () => now() + 2_700_000;
      return write(text, ...rest);
    };
    const every = setInterval;
    globalThis.setInterval = (work, ms) => every(work, Math.min(ms, 10));
  }`,
  // As a comparison of large states would, but without an end.
  'busy.cjs': `if (require('node:worker_threads').isMainThread) {
    const write = process.stderr.write.bind(process.stderr);
    process.stderr.write = (text, ...rest) => {
      if (!String(text).startsWith('studying')) return write(text, ...rest);
      require('node:fs').writeSync(2, text);
      for (;;);
    };
    const every = setInterval;
    globalThis.setInterval = (work, ms) => every(work, Math.min(ms, 10));
  }`,
});
afterAll(() => project.remove());

const report = () => JSON.parse(project.read('.kelpie-dst/races/report.json'));

test.each([
  ['starting the app', /the study and its trials, because the budget was used up/],
  ['studying the requests', /the study and its trials, because the budget was used up/],
  ['racing', /about \d+ trials, because the budget was used up/],
])('--budget holds while %s', { tags: 'full' }, async (phase, rest) => {
  const env = { PHASE: phase, KELPIE_DST_PROGRESS: '1', NODE_OPTIONS: '--require ./jump.cjs' };
  const { code, stdout, stderr } = await start(project, `${SEARCH} --only tip --only ticket --budget 1h`, env).ended;
  expect(stderr.trim().split('\n').at(-1)).toContain(phase);
  expect(stdout).toMatch(rest);
  expect(code).toBe(3);
  expect(report().verdict).toBe('unknown');
});

test('a budget that ends with the study leaves each route raced, and the warnings confirmed', { tags: 'full' }, async () => {
  const env = { LATE_PHASE: 'studying', PHASE: 'racing', KELPIE_DST_PROGRESS: '1', NODE_OPTIONS: '--require ./jump.cjs' };
  const { stderr } = await start(project, `${SEARCH} --budget 1h`, env).ended;
  expect(stderr).toMatch(/^first round: \d+ of \d+ routes/m);
  const { findings, notTried } = report();
  expect(findings.map(({ id }) => id)).toEqual(expect.arrayContaining(['lost-update/sell', 'read-after-the-write/ticket']));
  expect(notTried.join('\n')).toMatch(/budget was used up/);
  expect(notTried.join('\n')).not.toMatch(/any race of|confirmation/);
});

test('Ctrl-C leaves a report, after a line of progress for each phase', async () => {
  // The command then looks at its progress every 10 ms. A fast machine may end a whole phase within the usual interval.
  const env = { KELPIE_DST_PROGRESS: '1', NODE_OPTIONS: '--require ./jump.cjs' };
  const { child, output, ended } = start(project, `${SEARCH.replace('triples 6', 'triples 500')} --accept-all`, env);
  await vi.waitUntil(() => output.stderr.includes('racing') && output.stdout.includes('lost update'), { interval: 10, timeout: 120_000 });
  child.kill('SIGINT');
  const { code, stdout, stderr } = await ended;
  expect(stderr).toMatch(/^starting the app: 0 runs[\s\S]*^studying the requests: \d+ runs? in [\s\S]*^racing: \d+ of \d+ trials/m);
  expect(stdout).toMatch(/about \d+ trials, because the command was interrupted/);
  expect(stderr).toContain('--accept-all has accepted nothing');
  expect(code).toBe(130);
  expect(report().findings[0].id).toBe('lost-update/sell');
});

test('Ctrl-C ends a search whose main thread is busy', { tags: 'full' }, async () => {
  const { child, output, ended } = start(project, SEARCH, { KELPIE_DST_PROGRESS: '1', NODE_OPTIONS: '--require ./busy.cjs' });
  await vi.waitUntil(() => output.stderr.includes('studying'), { interval: 10, timeout: 120_000 });
  child.kill('SIGINT');
  expect((await ended).stderr).toContain('interrupted while comparing states');
  expect(child.signalCode).toBe('SIGINT');
  expect(report().verdict).toBe('unknown');
});

test('--fail-fast stops at the first error that is not accepted', { tags: 'full' }, async () => {
  project.write({ 'tills.races.accepted.json': '{ "lost-update/sell": "known" }' });
  const { code, stdout } = await start(project, `${SEARCH} --fail-fast`).ended;
  expect(stdout).toMatch(/1 error, 0 warnings, 1 accepted[\s\S]*partial-write\/move[\s\S]*because of --fail-fast/);
  expect(code).toBe(1);
  expect(report().tried.triples).toBe(0);
});
