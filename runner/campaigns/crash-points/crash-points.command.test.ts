/** `explore --crash-points` of the built command, on a Node program in a user's project. */
// @module-tag slow
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fullOnly } from '../../../src/fixtures/effort.js';
import { bin } from '../../fixtures/built.js';

/** Sends a mail, and then notes that. Only a key lets the mailer notice a repetition. */
const NOTIFIER = `import { existsSync, writeFileSync } from 'node:fs';
import http from 'node:http';

http.createServer(async (request, response) => {
  try {
    if (!existsSync('sent')) await fetch('http://mailer/' + process.env.KEY, { method: 'POST', signal: AbortSignal.timeout(1_000) });
    writeFileSync('sent', '');
    response.end();
  } catch {
    response.writeHead(503).end();
  }
}).listen(80);
`;

const SIMULATIONS = `import http from 'node:http';
import { simulation } from 'kelpie-dst';

const notify = (KEY) => async (sim) => {
  const mails = new Set();
  sim.host('mailer', () => void http.createServer(({ url }, response) => response.end(void mails.add(url === '/' ? mails.size : url))).listen(80), { outside: true });
  sim.host('notifier', './notifier.mjs', { env: { KEY } });
  await sim.host('user', async (host) => {
    while (!(await fetch('http://notifier/', { signal: AbortSignal.timeout(3_000) }).then(({ ok }) => ok, () => false))) await host.sleep(3_000);
  }).finished;
  sim.assert(mails.size === 1, mails.size + ' mails were sent');
};

export const twice = simulation('twice', notify(''));
export const single = simulation('single', notify('welcome'));
export const idle = simulation('idle', async (sim) => sim.sleep(1));
export const broken = simulation('broken', async (sim) => sim.assert(false, 'it never works'));
`;

const directory = mkdtempSync(join(tmpdir(), 'kelpie-dst-crash-points-'));
beforeAll(() => {
  mkdirSync(join(directory, 'node_modules'));
  symlinkSync(join(import.meta.dirname, '..', '..', '..'), join(directory, 'node_modules', 'kelpie-dst'));
  writeFileSync(join(directory, 'package.json'), '{}');
  writeFileSync(join(directory, 'notifier.mjs'), NOTIFIER);
  writeFileSync(join(directory, 'mail.sim.mjs'), SIMULATIONS);
});
afterAll(() => rmSync(directory, { recursive: true }));

const kelpie = (...args: readonly string[]) => spawnSync(process.execPath, [bin, ...args], { cwd: directory, encoding: 'utf8' });
const sweepOf = (id: string): string[] => ['explore', '--crash-points', '--scenario', `./mail.sim.mjs#${id}`];

test('saves a finding that the printed command replays, and that shrinks', { tags: 'full' }, () => {
  const { status, stdout } = kelpie(...sweepOf('twice'), '--workers', '1', '--out', "it's found.json");
  expect(status).toBe(1);
  expect(stdout).toContain('2 mails were sent');
  const [, words] = /^ {2}npx kelpie-dst (replay .*)$/m.exec(stdout) ?? [];
  const replayed = spawnSync('sh', ['-c', `"$0" "$1" ${words}`, process.execPath, bin], { cwd: directory, encoding: 'utf8' });
  expect(replayed.stdout).toMatch(/^reproduced: /m);
  expect(kelpie('shrink', "it's found.json", '--workers', '1').stdout).toContain('2 mails were sent');
});

test('passes a correct program, equally with one worker and with two', { tags: 'full' }, () => {
  const [one, two] = ['1', '2'].map((workers) => {
    const { status, stdout } = kelpie(...sweepOf('single'), '--pairs', '20', '--workers', workers, '--json');
    expect(status).toBe(0);
    return { ...JSON.parse(stdout), wallMs: 0 };
  });
  expect(one).toMatchObject({ verdict: 'pass', servers: ['notifier'], pairs: { tried: 20 }, notTried: { hosts: ['mailer', 'user'] } });
  expect(one.crashPoints.tried).toBe(one.crashPoints.total);
  expect(two).toEqual(one);
});

test.each([
  [sweepOf('idle'), 3, 'nothing was tested'],
  ...fullOnly(
    [sweepOf('broken'), 1, 'fails without any fault'],
    [[...sweepOf('single'), '--runs', '3'], 3, '--runs raises it'],
    [[...sweepOf('single'), '--depth', '3'], 2, '--depth bounds a search of schedules'],
    [[...sweepOf('single'), '--action', 'melt'], 2, 'choose one of kill, power-loss, pause, isolate'],
    [['explore', '--pairs', '3'], 2, 'add --crash-points'],
  ),
])('%j is no pass', (args, code, text) => {
  const { status, stdout, stderr } = kelpie(...args, '--workers', '1');
  expect({ status, text: stdout + stderr }).toEqual({ status: code, text: expect.stringContaining(text) });
});

test('prints what it has tried after Ctrl-C', { tags: 'full' }, async () => {
  const env = { ...process.env, KELPIE_DST_PROGRESS: '1' };
  const child = spawn(process.execPath, [bin, ...sweepOf('single'), '--pairs', '100000', '--workers', '1'], { cwd: directory, env });
  let stdout = '';
  child.stdout.on('data', (chunk) => (stdout += String(chunk)));
  await once(child.stderr, 'data');
  child.kill('SIGINT');
  expect(await once(child, 'close')).toEqual([130, null]);
  expect(stdout).toMatch(/\d+ of \d+ crash points tried[^]*interrupted/);
});
