import { expect, test } from 'vitest';
import { commandOf, outcomeOf } from './commands.js';

test('output that is not UTF-8 gets replacement characters', () => {
  const bytes = Uint8Array.of(0x61, 0xff);
  const outcome = outcomeOf({ sandbox: 's', commands: 1, exitCode: 0, output: bytes, errors: bytes });
  expect(outcome).toEqual({ kind: 'exit', exitCode: 0, output: 'a\ufffd', errors: 'a\ufffd' });
});

test('output that no response can hold is a failure of the program', () => {
  const result = { sandbox: 's', commands: 1, exitCode: 0, output: new Uint8Array(190_000), errors: new Uint8Array(0) };
  expect(() => outcomeOf(result)).toThrow(expect.objectContaining({ name: 'SandboxError', code: 'too-large' }));
});

test('a command with an unknown field is rejected', () => {
  expect(() => commandOf({ program: 'append', timeoutMs: 5 })).toThrow("has no option 'timeoutMs'; did you mean 'timeoutMicros'?");
});
