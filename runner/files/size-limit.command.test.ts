/** Under a limit on file sizes, the system writes a part of the data and reports success, as it does on a disk that fills up. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { bin } from '../fixtures/built.js';
import { counterProject, LOSING_SEED } from '../fixtures/counter-project.js';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-limit-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** @param blocks of 512 bytes */
const limited = (blocks: number | 'unlimited', line: string) =>
  spawnSync('sh', ['-c', `ulimit -f ${blocks}; exec "$0" "$1" ${line}`, process.execPath, bin], { cwd: folder, encoding: 'utf8' });

const FAILING = `--scenario ${counterProject().directory}/kelpie-dst.config.ts --bug no-sync`;
/** The first command from a directory stores the compiled counter, which would not fit either. */
const compileCounter = () => limited('unlimited', `run ${FAILING} --profile none`);
const REFUSED = { status: 2, stderr: expect.stringMatching(/EFBIG[^]*(?:ulimit -f|--resume)/) as string };

test.each([
  ['trace', `run ${FAILING} --seed ${LOSING_SEED} --trace old`],
  ...fullOnly(
    ['page', `run ${FAILING} --seed ${LOSING_SEED} --html old`],
    ['case file', `shrink ${LOSING_SEED} ${FAILING} --runs 2 --workers 1 --out old`],
  ),
])('a %s that does not fit leaves the old file as it was', (_, line) => {
  compileCounter();
  writeFileSync(join(folder, 'old'), 'before');
  const printed = line.startsWith('run') ? { stdout: expect.stringContaining('Run it again') as string } : {};
  expect(limited(1, line)).toMatchObject({ ...REFUSED, ...printed });
  const files = readdirSync(folder, { recursive: true }).filter((name) => !/^\.kelpie-dst(?:.cases)?$/.test(String(name)));
  expect([files, readFileSync(join(folder, 'old'), 'utf8')]).toEqual([['old'], 'before']);
});

test('a storm keeps only whole results, and can be resumed', { tags: 'full' }, () => {
  compileCounter();
  const storm = `storm ${FAILING} --from ${LOSING_SEED} --seeds 1 --workers 1 --no-shrink --out found`;
  expect(limited(1, storm)).toMatchObject({ ...REFUSED, stdout: expect.stringContaining('npx kelpie-dst run') as string });
  expect(readFileSync(join(folder, 'found/results.jsonl'), 'utf8')).toBe('');
  expect(limited('unlimited', `${storm} --resume`).status).toBe(1);
  const report = readFileSync(join(folder, 'found/report.json'), 'utf8');
  expect(limited(1, 'report found')).toMatchObject(REFUSED);
  expect(readFileSync(join(folder, 'found/report.json'), 'utf8')).toBe(report);
});

test('races prints a finding that it cannot save, and leaves no earlier report', { tags: 'full' }, () => {
  writeFileSync(join(folder, 'shop.races.mjs'), "export default { app: './server.mjs', instances: 1, requests: { take: ['POST', '/'] } };");
  writeFileSync(
    join(folder, 'server.mjs'),
    `import { readFile, writeFile } from 'node:fs/promises';
    import http from 'node:http';
    http.createServer(async (request, response) => {
      await writeFile('count', String(Number(await readFile('count', 'utf8').catch(() => '0')) + 1));
      response.end();
    }).listen(80);`,
  );
  // The first command keeps the compiled description there.
  mkdirSync(join(folder, 'node_modules'));
  const races = 'races shop.races.mjs --workers 1 --triples 0 --fail-fast --out found';
  limited('unlimited', `${races} --budget 1ms`);
  expect(limited(1, races)).toMatchObject({ ...REFUSED, stdout: expect.stringContaining('race in the app in take') as string });
  expect(readdirSync(join(folder, 'found'))).toEqual([]);
});

test('redirected output that is cut is an error', { tags: 'full' }, () => {
  expect(limited(1, 'list faults --json > faults.json')).toMatchObject(REFUSED);
  expect(limited(1, 'list faults --json > faults.json 2>&1').status).toBe(2);
  expect(limited('unlimited', 'list faults --json > faults.json').status).toBe(0);
  expect(JSON.parse(readFileSync(join(folder, 'faults.json'), 'utf8'))).toContainEqual(expect.objectContaining({ id: 'network/loss' }));
});

test('init leaves no part of a file, which the next call would keep', { tags: 'full' }, () => {
  writeFileSync(join(folder, 'package.json'), '{}');
  expect(limited(1, 'init')).toMatchObject(REFUSED);
  expect(existsSync(join(folder, '.github/workflows/simulation.yml'))).toBe(false);
});
