import { describe, expect, it } from 'vitest';
import type { TraceValue } from '../../src/core/ports.js';
import { Liar, pathsOf, type Way } from './lie.js';
import { answersReport, examplesOf, type Result, totalsOf } from './report.js';

const VIEW = { id: 'a', version: 2, blocks: [{ label: 'x' }, { label: 'y' }], accounts: { a1: 5 }, error: null };

it('finds every field of an answer, elements of lists and entries of maps', () => {
  expect([...pathsOf(VIEW)]).toEqual(['', 'id', 'version', 'blocks', 'blocks[]', 'blocks[].label', 'accounts', 'accounts{}', 'error']);
});

describe('a lie', () => {
  const told = (path: string, way: Way, ...answers: readonly (readonly [object: string, result: TraceValue])[]): TraceValue => {
    const liar = new Liar({ operation: 'get', path, way });
    return answers.map(([object, result]) => liar.tell({ operation: 'get', object, result })).at(-1) ?? null;
  };

  it.each<[string, Way, TraceValue]>([
    ['', 'empty', {}],
    ['id', 'empty', { ...VIEW, id: '' }],
    ['version', 'off by one', { ...VIEW, version: 3 }],
    ['blocks[].label', 'empty', { ...VIEW, blocks: [{ label: 'x' }, { label: '' }] }],
    ['blocks', 'drop last', { ...VIEW, blocks: [{ label: 'x' }] }],
    ['blocks', 'swap', { ...VIEW, blocks: [{ label: 'y' }, { label: 'x' }] }],
    ['accounts{}', 'empty', { ...VIEW, accounts: { a1: 0 } }],
    ['error', 'invent', { ...VIEW, error: 'invented' }],
  ])('about %j that makes it %s', (path, way, seen) => {
    expect(told(path, way, ['a', VIEW])).toEqual(seen);
  });

  it('takes an older value of the same object, or one of another object', () => {
    const answers = [
      ['a', { version: 1 }],
      ['b', { version: 7 }],
      ['a', { version: 2 }],
    ] as const;
    expect(told('version', 'older', ...answers)).toEqual({ version: 1 });
    expect(told('version', 'other', ...answers)).toEqual({ version: 7 });
  });

  it('leaves answers to other operations as they are, and those without the field', () => {
    const liar = new Liar({ operation: 'get', path: 'version', way: 'empty' });
    expect(liar.tell({ operation: 'list', object: 'a', result: VIEW })).toBe(VIEW);
    expect(liar.tell({ operation: 'get', object: 'a', result: null })).toBeNull();
    expect(liar.changed).toBe(0);
  });
});

it('the report names the fields that nobody reads, and gives back its examples', () => {
  const results: readonly Result[] = [
    { lie: { operation: 'agent look', path: 'id', way: 'other' }, found: undefined, changed: 3 },
    {
      lie: { operation: 'agent look', path: 'id', way: 'empty' },
      found: { by: 'some-invariant', scenario: 'agent-crud', seed: 4 },
      changed: 1,
    },
    {
      lie: { operation: 'read (book)', path: 'marks[]', way: 'empty' },
      found: { by: 'crash', scenario: 'migration', seed: 0 },
      changed: 1,
    },
    {
      lie: { operation: 'read (book)', path: '', way: 'empty' },
      found: { by: 'other-invariant', scenario: 'migration', seed: 0 },
      changed: 1,
    },
  ];
  expect(totalsOf(results)).toEqual({
    fields: 2,
    read: 1,
    unread: [expect.objectContaining({ operation: 'read (book)', path: 'marks[]' })],
  });
  const report = answersReport(results, 10, 100);
  expect(report).toContain('Nobody reads: `marks[]` of read (book).');
  expect(examplesOf(results)).toEqual([
    { operation: 'agent look', path: 'id', way: 'empty', scenario: 'agent-crud', seed: 4 },
    { operation: 'read (book)', path: '', way: 'empty', scenario: 'migration', seed: 0 },
  ]);
});
