import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { failsInSandbox } from '../../fixtures/sandboxes-contract.js';
import { packHome } from './packed-home.js';
import { unpackHome } from './unpack-home.js';

const MEGABYTE = 1_048_576;
let from: string;
let to: string;
beforeEach(async () => {
  from = await mkdtemp(join(tmpdir(), 'packed-'));
  to = await mkdtemp(join(tmpdir(), 'unpacked-'));
});
afterEach(() => Promise.all([from, to].map((home) => rm(home, { recursive: true }))));

test('packed files are the JSON that earlier versions read and write, whatever their sizes and holes', { tags: 'slow' }, async () => {
  const sizes = [0, 1, 2, 3, 49_151, 49_152, 49_153, 196_607, 196_608, 196_609, 600_000];
  const contents = sizes.flatMap((size) => [
    randomBytes(size),
    Buffer.alloc(size),
    Buffer.concat([Buffer.alloc(size), randomBytes(5), Buffer.alloc(size)]),
  ]);
  const files = contents.map((content, i) => [`d/${100 + i} "ü\\\n],[😀`, i % 2 === 0 ? 0o600 : 0o700, content] as const);
  await mkdir(join(from, 'd'));
  for (const [path, mode, content] of files) await writeFile(join(from, path), content, { mode });
  const json = JSON.stringify([['d', 0o700, null], ...files.map(([path, mode, content]) => [path, mode, content.toString('base64')])]);
  const { bytes } = await packHome(from, 4 * MEGABYTE);
  expect(gunzipSync(bytes).toString() === json).toBe(true);
  for (const [name, packed] of Object.entries({ now: bytes, earlier: gzipSync(json) })) {
    await mkdir(join(to, name));
    await unpackHome(join(to, name), packed);
    for (const [path, mode, content] of files) {
      expect((await readFile(join(to, name, path))).equals(content), path).toBe(true);
      expect((await stat(join(to, name, path))).mode & 0o777).toBe(mode);
    }
  }
});

test('sparse files take neither memory nor disk space', { tags: 'slow' }, async () => {
  await writeFile(join(from, 'sparse'), '');
  await truncate(join(from, 'sparse'), 200 * MEGABYTE);
  const kilobytesBefore = process.resourceUsage().maxRSS;
  await unpackHome(to, (await packHome(from, MEGABYTE)).bytes);
  expect(process.resourceUsage().maxRSS - kilobytesBefore).toBeLessThan(150 * 1_024);
  const { size, blocks } = await stat(join(to, 'sparse'));
  expect([size, blocks * 512 < MEGABYTE]).toEqual([200 * MEGABYTE, true]);
});

test.each([
  '',
  '[',
  '[]x',
  '{}',
  '[["a",384,"eA=="]',
  '[["a",384,"eA=',
  '[["a",384,"e!A="]]',
  '[["a",511,""]]',
  '[["a",448,null]["b",448,null]]',
])('%j is damaged', (json) => failsInSandbox('damaged', unpackHome(to, gzipSync(json))));

test('bytes that are cut off are damaged', async () => {
  await failsInSandbox('damaged', unpackHome(to, gzipSync('[["a",384,"eA=="]]').subarray(0, -3)));
});
