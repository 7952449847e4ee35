import { expect, onTestFinished, test, vi } from 'vitest';
import { progressPrinter } from './explore-finding.js';

test.each([
  ['1', ['3 runs\n']],
  ['0', []],
])('with KELPIE_DST_PROGRESS=%s, a search of three seconds prints %j', (value, lines) => {
  vi.stubEnv('KELPIE_DST_PROGRESS', value);
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    now.mockRestore();
    write.mockRestore();
  });

  const progress = progressPrinter(false);
  now.mockReturnValue(1_000);
  progress(() => '1 run');
  now.mockReturnValue(3_000);
  progress(() => '3 runs');

  expect(write.mock.calls.map(([text]) => text)).toEqual(lines);
});
