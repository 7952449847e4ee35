import { expect, test } from 'vitest';
import {
  clockTime,
  counted,
  describeFault,
  describeStrategy,
  duration,
  fieldsOf,
  folded,
  grouped,
  plain,
  printable,
  printableData,
  printableJson,
  printableLines,
} from './text.js';

test('times and amounts have fixed formats', () => {
  expect(clockTime(0)).toBe('0.000000');
  expect(clockTime(12_000_345)).toBe('12.000345');
  expect(duration(50)).toBe('50 us');
  expect(duration(1_500)).toBe('1.5 ms');
  expect(duration(60_000_000)).toBe('60 s');
  expect(duration(-2_000)).toBe('-2 ms');
  expect(grouped(0)).toBe('0');
  expect(grouped(1_234_567)).toBe('1 234 567');
  expect(counted(1, 'fault')).toBe('1 fault');
  expect(counted(0, 'fault')).toBe('0 faults');
});

test('plain values have no quotes, except where a control character could break the line', () => {
  expect(plain('n1')).toBe('n1');
  expect(plain('two words')).toBe('"two words"');
  expect(plain('\u001b[31m\n')).toBe('"\\u001b[31m\\n"');
  expect(plain(null)).toBe('null');
  expect(plain([])).toBe('[]');
  expect(plain(['n1', 2, true])).toBe('n1,2,true');
  expect(plain({ numerator: 5, denominator: 1000 })).toBe('5/1000');
  expect(plain({ b: 1, a: ['x'] })).toBe('{a=x b=1}');
  expect(fieldsOf({ type: 'kill', reason: 'oom', left: undefined }, ['type'])).toBe('reason=oom');
});

test.each([
  ['\u001b[31mred\u0007\u009b2J', '?[31mred??2J'],
  ['two\nlines\r\u2028', 'two?lines??'],
  ['\u202eright to left\u2069', '?right to left?'],
  ['::error::pwned', '?:error::pwned'],
  ['seen ::error file=a,line=1::pwned', 'seen ?:error file=a,line=1::pwned'],
  ['x\n::add-mask::a', 'x?::add-mask::a'],
  ['##[error]x ##vso[task.complete]', '?#[error]x ?#vso[task.complete]'],
  ['listening at ::1 and ::ffff:10.0.0.1, std::vector', 'listening at ::1 and ::ffff:10.0.0.1, std::vector'],
  ['Žofie 👩‍💻 50 %', 'Žofie 👩‍💻 50 %'],
])('%j is printed as %j', (text, expected) => {
  expect(printable(text)).toBe(expected);
});

test('text of several lines keeps its lines, and no line is a command', () => {
  expect(printableLines('Error: a\r\n  ::error::b\n\u001b[2Jc')).toBe('Error: a\n  ?:error::b\n?[2Jc');
});

test('data keeps its structure', () => {
  expect(printableData({ 'a\n': ['b\n', 1, null, { c: true }] })).toEqual({ 'a?': ['b?', 1, null, { c: true }] });
});

test('JSON keeps its content', () => {
  const value = { 'a\u2028': '\u009b2J \u202e ##[error]x \u0007\n::error::', b: 1 };
  const text = printableJson(JSON.stringify(value));
  expect(text).toMatch(/^[\x20-\x7e]*$/);
  expect(text).not.toContain('##[');
  expect(JSON.parse(text)).toEqual(value);
});

test('a drawn fault is described by its episode and its parameters', () => {
  const params = { startMicros: 1_200_000, durationMicros: 2_000_000, rate: { numerator: 5, denominator: 1000 }, among: ['n1', 'n2'] };
  expect(describeFault({ id: 'network/loss', label: 'network/loss#1', params })).toBe('1.2 s to 3.2 s  rate=5/1000 among=n1,n2');
  expect(describeFault({ id: 'a/b', label: 'a/b#1', params: { startMicros: 0, durationMicros: 10 } })).toBe('0 us to 10 us');
});

test('every strategy has a name', () => {
  expect(describeStrategy({ kind: 'pct', depth: 3, horizon: 5_000 })).toBe('pct, depth 3, priority changes within 5 000 events');
  expect(describeStrategy({ kind: 'replay', decisions: [1] })).toBe('replay of 1 decision');
  expect(describeStrategy({ kind: 'pos' })).toBe('pos');
});

test('long text is broken at spaces, and a word is never cut', () => {
  expect(folded('one two three', 7)).toEqual(['one two', 'three']);
  expect(folded('one incomprehensibilities two', 7)).toEqual(['one', 'incomprehensibilities', 'two']);
  expect(folded('', 7)).toEqual(['']);
});

test('counts are grouped, and no line breaks within one', () => {
  expect(counted(12_000, 'run')).toBe('12 000 runs');
  expect(folded('only 235 of 1 000 runs', 13)).toEqual(['only 235 of', '1 000 runs']);
});
