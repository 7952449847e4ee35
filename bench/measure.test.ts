import { describe, expect, test } from 'vitest';
import { measure } from './measure.js';

const options = { cwd: '.', cpuSecondsMax: 1.5, isWanted: (line: string) => line === 'found' };

describe.runIf(process.platform === 'linux')('a measured command', () => {
  test('has its CPU time at the wanted line and its memory, and is killed at the limit', { tags: 'slow' }, async () => {
    const program = `Buffer.alloc(1e8, 1); console.log('other');
      while (process.cpuUsage().user < 250_000); console.log('found'); for (;;);`;
    const measured = await measure(['-e', program], options);
    expect(measured.lineSeconds).toBeGreaterThan(0.2);
    expect(measured.cpuSeconds).toBeGreaterThanOrEqual(1.5);
    expect(measured.peakBytes).toBeGreaterThan(1e8);
    expect(measured.exitCode).toBeNull();
  });

  test('may end without the line', async () => {
    expect(await measure(['-e', 'process.exit(3)'], options)).toMatchObject({ lineSeconds: undefined, exitCode: 3 });
  });
});
