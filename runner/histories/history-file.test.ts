import { expect, test } from 'vitest';
import { checkHistory } from '../../src/checkers/histories/history-models.js';
import { readHistory } from './history-file.js';

const read = (text: string) => readHistory([{ file: 'h', text }]);
const EDN = '{:type :invoke, :process 0, :f :write, :value 1}';
const JSON_ENTRY = '{"type":"invoke","process":0,"f":"write","value":1}';

test.each([
  [`{:name "a", :history [${EDN}\n`, '{:type :ok, :process 0, :f :write, :value 1}], :valid true}'],
  [`{"history": [\n${JSON_ENTRY},\n`, '{"type":"ok","process":0,"f":"write","value":1}],\n"valid":true}'],
  [`${EDN}\n; a comment\n`, '{:error {:type :timeout}, :type :info, :process 0, :f :write, :via [{:type java.io.IOException}]}'],
  [`${JSON_ENTRY}\n`, '{"type":"info","process":0,"f":"write","error":{"type":"timeout"}}'],
  ['0\t:invoke\t:write\t[1 2]\n', '0\t:ok\t:write\t[1 2]'],
])('%j is checked wherever the rest is cut off', (whole, rest) => {
  for (let length = 1; length < rest.length; length++) {
    const { invocations, notes } = read(whole + rest.slice(0, length));
    expect(invocations).toHaveLength(1);
    expect(notes.at(-1)).toMatch(/^h ends in the middle/);
  }
});

test.each([`{:history [${EDN} ${EDN.slice(0, -1)} ${EDN}`, `{:history [${EDN}] :more [${EDN}`])(
  'the operations behind a missing bracket are not dropped: %s',
  (text) => expect(() => read(text)).toThrow('the file ends before'),
);

test.each([
  [':time "12:00"', ':time "12:01"', ['line 1: field time is "12:00", so all times were ignored']],
  [':time 1', '', ['line 2: field time is missing, so all times were ignored']],
  [':time 1', ':time 2', []],
  ['', '', []],
])('a note says when times are ignored: %j and %j', (call, response, notes) => {
  const text = `{:type :invoke, :process 0, :f :read ${call}}\n{:type :ok, :process 0, :f :read ${response}}`;
  expect(read(text).notes).toEqual(notes.map((note) => expect.stringContaining(note) as string));
});

test.each(['register', 'kv'] as const)('a response of a %s may leave out the field key, whatever its value', (model) => {
  const verdictOf = (written: string, seen: string): string => {
    const { invocations } = read(`
      {:type :invoke, :process 0, :f :write, :key x, :value ${written}} {:type :ok, :process 0, :f :write, :value ${written}}
      {:type :invoke, :process 0, :f :read, :key x} {:type :ok, :process 0, :f :read, :value ${seen}}`);
    return checkHistory(model, 'h', invocations, 100).result.verdict;
  };
  expect([verdictOf('1', '1'), verdictOf('[1 2]', '[1 2]'), verdictOf('1', '[x 1]')]).toEqual(['yes', 'yes', 'yes']);
  expect([verdictOf('1', '2'), verdictOf('1', '[y 1]')]).toEqual(['no', 'no']);
});
