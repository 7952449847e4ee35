// @module-tag slow
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { bin } from '../fixtures/built.js';

test('a trace is judged by the specs of its own scenario, and may end in blank lines', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'kelpie-dst-trace-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const cli = (words) => spawnSync(process.execPath, [bin, ...words.split(' ')], { cwd, encoding: 'utf8' });
  expect(cli('run --scenario without-lease-check --seed 44 --sim-time 1s --trace run.jsonl').status).toBe(0);
  appendFileSync(join(cwd, 'run.jsonl'), '\r\n \n\n');
  const { status, stdout } = cli('spec trace run.jsonl');
  expect([status, stdout.includes('KelpieActorState'), stdout.includes('KelpieLease')]).toEqual([0, true, false]);

  writeFileSync(join(cwd, 'other.jsonl'), readFileSync(join(cwd, 'run.jsonl'), 'utf8').replace('without-lease-check', 'renamed'));
  expect(cli('spec trace other.jsonl')).toMatchObject({ status: 2, stderr: expect.stringContaining("'renamed', which is unknown here") });

  // A spec that the scenario leaves out may allow a run, but never fails one.
  const stderr = expect.stringContaining("does not describe 'without-lease-check'");
  expect(cli('spec trace run.jsonl --module lease')).toMatchObject({ status: 0, stderr });
  expect(cli('run --scenario without-lease-check --seed 44 --trace longer.jsonl').status).toBe(0);
  expect(cli('spec trace longer.jsonl --module lease')).toMatchObject({ status: 2, stderr });
});
