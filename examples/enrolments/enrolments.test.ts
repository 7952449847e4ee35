// @module-tag full
import { spawnSync } from 'node:child_process';
import { simTest } from 'kelpie-dst/vitest';
import { describe, expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import enrolments from './enrolments.sim.js';

const hasServer = spawnSync(process.env['KELPIE_DST_MYSQLD'] ?? 'mysqld', ['--version']).status === 0;

describe.skipIf(!hasServer)('with MySQL', () => {
  simTest(enrolments, { seeds: 10, timeout: 600_000 });

  test('200 seeds find the bug', () => {
    expect(stormWithBug('enrolments')).toContain('the course is not overbooked');
  });
});
