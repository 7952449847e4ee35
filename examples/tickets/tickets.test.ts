// @module-tag slow
// @own-process It simulates, and also uses real sockets, threads and timers.
import { simTest } from 'kelpie-dst/vitest';
import { expect, test, vi } from 'vitest';
import { runWithBug, stormWithBug } from '../storm-with-bug.js';
import tickets from './tickets.sim.js';

simTest(tickets, { seeds: 20 });

test('200 seeds find the bug, and its line', { tags: 'full' }, () => {
  const storm = stormWithBug('tickets');
  expect(storm).toContain('but the model returns');
  const [, seed = ''] = /but the model returns[^]*?--seed (\d+)/.exec(storm) ?? [];
  expect(runWithBug('tickets', seed)).toMatch(/uses the state of show:hamlet {2}\(examples\/tickets\/tickets\.ts:\d+\)/);
});

test('the program sells each seat once', async () => {
  const log = vi.spyOn(console, 'log').mockReturnValue();
  await import('./main.js');
  expect(log.mock.calls.flat()).toEqual(['ann buys a1: true', 'ben buys a1: false']);
});
