// @module-tag slow
import { spawnSync } from 'node:child_process';
import { simTest } from 'kelpie-dst/vitest';
import { describe, expect, test } from 'vitest';
import { stormWithBug } from '../storm-with-bug.js';
import wallets from './wallets.sim.js';

const hasServer = spawnSync(process.env['KELPIE_DST_MONGOD'] ?? 'mongod', ['--version']).status === 0;

describe.skipIf(!hasServer)('with MongoDB', () => {
  simTest(wallets, { keep: [61], seeds: 3, timeout: 600_000 });

  test('200 seeds find the bug', { tags: 'full' }, () => {
    expect(stormWithBug('wallets')).toContain('the wallet still has');
  });
});
