import fc from 'fast-check';
import { expect, test } from 'vitest';
import { fromStoredText, toStoredText } from './stored-values.js';
import { unshared } from './unshared.js';

const ISO = '2027-01-05T00:00:00.000';
const tricky = fc.constantFrom(`${ISO}Z`, `${ISO}\\u005a`, `${ISO}\\u005a"`, `${ISO}Z~`, `${ISO}Z~~`, '~', '__proto__');
const { value: values } = fc.letrec((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(tricky, fc.string(), fc.date({ noInvalidDate: true }), fc.constantFrom(null, true, 0, -0, 1.5)),
    fc.array(tie('value')),
    fc.dictionary(fc.oneof(tricky, fc.string()), fc.option(tie('value'), { nil: undefined })),
  ),
}));

test('a reload gives the state that is in memory, and a reader of plain JSON gets dates as strings', () => {
  const property = fc.property(values, (value) => {
    const text = toStoredText(value, 'the state');
    expect(fromStoredText(text)).toStrictEqual(unshared(value));
    expect(JSON.stringify(JSON.parse(text))).toBe(JSON.stringify(value));
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

class Money {
  cents = 1;
}

const cycle = {};
cycle.self = cycle;

test.each([
  [{ rows: [{ price: new Money() }] }, 'the Money in rows[0].price'],
  [{ at: new Date(Number.NaN) }, 'the invalid Date in at'],
  [{ file: Buffer.from('a') }, 'the Buffer in file'],
  [{ link: new URL('https://example.org') }, 'the URL in link'],
  [[1, undefined], 'the undefined in [1]'],
  [{ own: { toJSON: () => 1 } }, 'the object with toJSON in own'],
  [{ mean: Number.NaN }, 'the NaN in mean'],
  [{ ids: [1n] }, 'the bigint in ids[0]'],
  [cycle, "property 'self' closes the circle"],
  [{ row: { [Symbol('key')]: 1 } }, 'the symbol in row'],
  [new Set(), 'the Set would be lost'],
])('%o is rejected with its path', (value, problem) => {
  expect(() => toStoredText(value, 'the state')).toThrow(problem);
});
