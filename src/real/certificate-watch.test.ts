import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { CertificateWatch } from './certificate-watch.js';
import { newAuthority } from './fixtures/certificates.js';
import { readIdentity } from './node-identity.js';

const DAY_MILLIS = 86_400_000;

let folder, authority, files, watch, lines, used;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kelpie-certificates-'));
  authority = await newAuthority(folder);
  files = await authority.filesFor('n1', 20);
  [lines, used] = [[], []];
  const log = Object.fromEntries(['info', 'warn', 'error'].map((level) => [level, (text) => lines.push(`${level} ${text}`)]));
  const read = () => readIdentity(files, 'n1');
  watch = new CertificateWatch({ setting: 'tls', loaded: await read(), read, use: (renewed) => used.push(renewed), log });
});
afterEach(async () => {
  vi.useRealTimers();
  await watch.close();
  await rm(folder, { recursive: true });
});

async function linesOfLook() {
  await watch.look();
  return lines.splice(0).join('\n');
}

test('the end of a certificate is announced once at each step', async () => {
  const now = Date.now();
  vi.useFakeTimers({ toFake: ['Date'] });
  const seen = [];
  for (const days of [0, 7, 8, 19.5, 21]) {
    vi.setSystemTime(now + days * DAY_MILLIS);
    seen.push((await linesOfLook()).split(' at ')[0]);
  }
  expect(seen).toEqual(['', 'warn tls.certificate expires', '', 'warn tls.certificate expires', 'error tls.certificate has expired']);
  expect(used).toEqual([]);
});

test('files that do not fit are reported once, and the next good ones are used', async () => {
  await writeFile(files.key, 'half written');
  expect([await linesOfLook(), await linesOfLook(), await linesOfLook()]).toEqual(['', expect.stringMatching(/^warn .*tls\.key/), '']);
  expect(used).toEqual([]);
  await authority.filesFor('n1', 30);
  expect(await linesOfLook()).toMatch(/^info the renewed files/);
  expect(used).toEqual([await readIdentity(files, 'n1')]);
});
