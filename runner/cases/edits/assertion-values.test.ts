import { compileFunction } from 'node:vm';
import { expect, test } from 'vitest';
import { comparedValues } from '../../../src/kelpie/values/compared.js';
import { withAssertionValues } from './assertion-values.js';

/** What the emitter is told, after the transformation of the build. */
function told(condition: string, values: Readonly<Record<string, unknown>>): readonly unknown[] {
  const calls: unknown[] = [];
  const emitter = {
    assert: (holds: unknown) => calls.push(Boolean(holds)),
    compared: (operands) => calls.push(comparedValues(operands)) < 0,
  };
  const source = `emitter.assert(\n${condition},\n'it holds');`;
  const built = withAssertionValues('example.ts', source);
  expect(built.split('\n')).toHaveLength(3);
  compileFunction(built, ['emitter', ...Object.keys(values)])(emitter, ...Object.values(values));
  return calls;
}

test('an assertion that holds reads no value again', () => {
  expect(told('tries <= max', { tries: 1, max: 5 })).toEqual([true]);
});

test('a failed assertion gives its operands, without constants', () => {
  expect(told('tries <= max && name !== "a"', { tries: 6, max: 5, name: 'b' })).toEqual(['tries is 6; max is 5; name is "b"', false]);
  expect(told('!held.has(key)', { held: new Set(['k']), key: 'k' })).toEqual(['held.has(key) is true; held is ["k"]; key is "k"', false]);
});

test('an operand that the condition has not reached may throw, and an object stays closed', () => {
  expect(told('lease !== undefined && lease.token > 0', { lease: undefined })).toEqual(['lease is undefined', false]);
  expect(told('state === other', { state: { secret: 1 }, other: null })).toEqual(['state is an object; other is null', false]);
});
