import { expect, test } from 'vitest';
import { outcomeOf } from './commands.js';

test('output that is not UTF-8 gets replacement characters', () => {
  const bytes = Uint8Array.of(0x61, 0xff);
  const outcome = outcomeOf({ sandbox: 's', commands: 1, exitCode: 0, output: bytes, errors: bytes });
  expect(outcome).toEqual({ kind: 'exit', exitCode: 0, output: 'a\ufffd', errors: 'a\ufffd' });
});
