import { expect, test } from 'vitest';
import type { Fact } from '../facts.js';
import { partsOf } from '../sources.js';
import { keySource } from '../stores/redis/keys.js';
import { Comparer } from './comparer.js';
import { withLearned } from './learning.js';

const key = (name: string, value: Fact[1]): Fact => [keySource(name), { key: partsOf(name), value }, { name: name.split(':') }];
const stateOf = (code: string, total = 1, clicks = 0) => [
  key(`link:${code}`, code),
  key('link:total', total),
  key('clicks', { [code]: clicks }),
];

test.each([
  ['aB3de', 'x7_Yz'],
  ['aBcde', 'xQwYz'],
])('after the codes %s and %s, another code is the same state, and other data is not', (...codes) => {
  const outcomes = codes.map((code) => ({ results: [], state: stateOf(code) }));
  const comparer = new Comparer(withLearned({ volatile: [], names: [], ignored: [] }, [outcomes]));
  const differing = (state: Fact[]) => comparer.differing(stateOf('k9LmN'), state);
  expect(comparer.isEqual(stateOf('k9LmN'), stateOf('pQrSt'))).toBe(true);
  expect(differing(stateOf('pQrSt', 2))).toEqual(['redis link:total']);
  expect(differing(stateOf('pQrSt', 1, 5))).toEqual(['redis clicks']);
  expect(differing([...stateOf('pQrSt'), key('link:uVwXy', 'uVwXy')])).toEqual(['redis link:#']);
});
