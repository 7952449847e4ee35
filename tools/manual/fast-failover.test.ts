import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { FAST_FAILOVER } from '../../scenarios/shared/builders/fast-failover.js';
import { ATTEMPT_MICROS } from '../../scenarios/shared/builders/kelpie-system.js';

test('the manual recommends the settings that storms and the benchmark use', () => {
  const [, section = ''] = readFileSync(new URL('../../docs/reference/kelpie-operations.md', import.meta.url), 'utf8').split(
    '### Fast failover',
  );
  expect(JSON.parse(`{${/```json\n([^`]*)```/.exec(section)?.[1]}}`)).toEqual({ kelpie: FAST_FAILOVER });
  expect(Number(/attemptMicros: ([\d_]+)/.exec(section)?.[1]?.replaceAll('_', ''))).toBe(ATTEMPT_MICROS);
});
