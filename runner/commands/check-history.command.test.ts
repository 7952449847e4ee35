/** Tests the built `check-history` by exit code, stdout and stderr. */
// @module-tag slow
import { spawnSync } from 'node:child_process';
import { gzipSync } from 'node:zlib';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fullOnly } from '../../src/fixtures/effort.js';
import { bin } from '../fixtures/built.js';

const examples = join(import.meta.dirname, '..', 'histories', 'examples');

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-history-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

function checkHistory(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [bin, 'check-history', ...args], { cwd: examples, encoding: 'utf8' });
  return { code: status, stdout, stderr };
}

function written(name: string, ...lines: readonly string[]): string {
  const path = join(folder, name);
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

describe('check-history', () => {
  /** Concurrent additions of powers of two. A read that no order gives makes the search try all their subsets. */
  const hardKey = (key: string, additions: number, isValid: boolean): readonly string[] => {
    const entry = (type: string, process: number, f: string, value: number): string => JSON.stringify({ type, process, f, key, value });
    const all = (type: string): string[] => Array.from({ length: additions }, (_, bit) => entry(type, bit, 'add', 2 ** bit));
    // The search tries the last addition alone after all other subsets.
    return [...all('invoke'), entry('invoke', 99, 'read', 0), entry('ok', 99, 'read', isValid ? 2 ** (additions - 1) : -1), ...all('ok')];
  };
  const middling = ['a', 'b', 'c'].flatMap((key) => hardKey(key, 13, true));

  test.each([
    ...fullOnly(['the right values', [], '5000000', 0, /: linearizable \(42 operations, \d{3} \d{3} steps of search\)/]),
    [
      'a wrong key beside one without an end',
      [...hardKey('endless', 40, true), ...hardKey('wrong', 13, false)],
      '1000000000',
      1,
      /not linearizable \(97 operations.*\n {2}The longest valid order of wrong has 13 operations/,
    ],
    ...fullOnly([
      'a key without an end',
      hardKey('endless', 40, true),
      '150000',
      3,
      /the operations of endless reached its bound of 150000 steps/,
    ]),
  ])('searches hard keys in threads: %s', (_, more, steps, code, text) => {
    const checked = checkHistory(written('hard.jsonl', ...middling, ...more), '--model', 'counter', '--steps', steps);
    expect(checked.stdout).toMatch(text);
    expect(checked.code).toBe(code);
  });

  test('checks a compressed file of a killed test up to its end', { tags: 'full' }, () => {
    const path = join(folder, 'killed.edn.gz');
    writeFileSync(path, gzipSync(readFileSync(join(examples, 'cas.edn')), { level: 0 }).subarray(0, -20));
    expect(checkHistory(path, '--model', 'cas')).toMatchObject({ code: 0, stdout: expect.stringContaining('its compressed data') });
  });

  test.each(['é', '€', '😀'])('checks a file that ends within the character %s', { tags: 'full' }, (character) => {
    const path = join(folder, 'killed.edn');
    writeFileSync(
      path,
      Buffer.from(`[0 :invoke :read nil] [0 :ok :read nil] [0 :invoke :read nil]\n[0 :ok :read "${character}`).subarray(0, -1),
    );
    expect(checkHistory(path, '--model', 'cas')).toMatchObject({ code: 0, stdout: expect.stringContaining('operation on line 2') });
  });

  test('accepts a file as Notepad saves it', { tags: 'full' }, () => {
    const path = join(folder, 'utf16.edn');
    writeFileSync(path, `\ufeff${readFileSync(join(examples, 'cas.edn'), 'utf8').replaceAll('\n', '\r\n')}`, 'utf16le');
    expect(checkHistory(path, '--model', 'cas')).toMatchObject({ code: 0, stderr: '' });
  });

  test('accepts JSON as lines or as an array, and prints the verdict as JSON', { tags: 'full' }, () => {
    const array = written(
      'array.json',
      '[',
      '{"type":"invoke","process":0,"f":"add","value":7},',
      '{"type":"ok","process":0,"f":"add","value":7},',
      '{"type":"invoke","process":0,"f":"read"},',
      '{"type":"ok","process":0,"f":"read","value":[7]}',
      ']',
    );
    for (const [args, operations] of [
      [['kv.jsonl', '--model', 'kv'], 4],
      [[array, '--model', 'set'], 2],
    ] as const) {
      const { code, stdout } = checkHistory(...args, '--json');
      expect(JSON.parse(stdout)).toEqual({ verdict: 'linearizable', operations, steps: expect.any(Number) });
      expect(code).toBe(0);
    }
  });

  test('--json has the longest valid order and the operation that does not fit, and names the key', { tags: 'full' }, () => {
    const lost = written(
      'lost.jsonl',
      '{"type":"invoke","process":0,"f":"put","value":["x",1]}',
      '{"type":"ok","process":0,"f":"put","value":["x",1]}',
      '{"type":"invoke","process":0,"f":"put","value":["y",1]}',
      '{"type":"ok","process":0,"f":"put","value":["y",1]}',
      '{"type":"invoke","process":1,"f":"get","value":["x",null]}',
      '{"type":"ok","process":1,"f":"get","value":["x",null]}',
    );
    const { code, stdout } = checkHistory(lost, '--model', 'kv', '--json');
    expect(JSON.parse(stdout)).toMatchObject({
      verdict: 'not linearizable',
      operations: 3,
      part: expect.stringContaining('x'),
      prefix: [{ line: 1, process: '0', f: 'put', value: ['x', 1], answer: { line: 2, type: 'ok' } }],
      stuck: { line: 5, process: '1', f: 'get', answer: { line: 6, type: 'ok', value: ['x', null] } },
    });
    expect(code).toBe(1);
  });

  test('reads standard input, compressed files, and several logs', { tags: 'full' }, () => {
    const text = readFileSync(join(examples, 'register-stale-read.edn'));
    const compressed = join(folder, 'history.edn.gz');
    writeFileSync(compressed, gzipSync(text));
    expect(checkHistory(compressed, '--model', 'register')).toMatchObject({ code: 1, stdout: expect.stringContaining('(3 operations') });
    const piped = spawnSync(process.execPath, [bin, 'check-history', '-', '--model', 'register'], { input: text, encoding: 'utf8' });
    expect(piped).toMatchObject({ status: 1, stdout: expect.stringMatching(/^standard input: not linearizable/) });

    const writer = written(
      'a.edn',
      '{:type :invoke, :process 0, :f :write, :value 1, :time 1}',
      '{:type :ok, :process 0, :f :write, :value 1, :time 2}',
    );
    const reader = written(
      'b.edn',
      '{:type :invoke, :process 0, :f :read, :value nil, :time 3}',
      '{:type :ok, :process 0, :f :read, :value 7, :time 4}',
    );
    const { code, stdout } = checkHistory(reader, writer, '--model', 'register');
    expect(code).toBe(1);
    expect(stdout).toContain(`line 1 of ${reader}: process 0 of ${reader} read null, ok 7 on line 2 of ${reader}`);
  });

  test('--initial gives the first value, and is proposed when only that is wrong', { tags: 'full' }, () => {
    const funded = written(
      'bank.edn',
      '{:type :invoke, :process 0, :f :read, :value nil}',
      '{:type :ok, :process 0, :f :read, :value {0 100, 1 0}}',
    );
    const refused = checkHistory(funded, '--model', 'bank');
    expect(refused).toMatchObject({ code: 1, stdout: expect.stringContaining(`Only the first value is wrong`) });
    const proposed = /--initial '(.*)'/.exec(refused.stdout)?.[1] ?? '';
    expect(checkHistory(funded, '--model', 'bank', '--initial', proposed).code).toBe(0);
    expect(checkHistory(funded, '--model', 'bank', '--initial', '{0 100, 1 0}').code).toBe(0);
    expect(checkHistory(funded, '--model', 'bank', '--initial', '{0 100').stderr).toMatch(/--initial '\{0 100' is not one value/);
  });

  test('integers above 2^53 are exact, and texts in JSON documents', { tags: 'full' }, () => {
    const [asked, read] = ['1589367458073308290', '1589367458073308289'];
    const file = written(
      'large.edn',
      `{:type :invoke, :process 0, :f :write, :value ${asked}}`,
      `{:type :ok, :process 0, :f :write, :value ${asked}}`,
      '{:type :invoke, :process 0, :f :read, :value nil}',
      `{:type :ok, :process 0, :f :read, :value ${read}}`,
    );
    const { code, stdout } = checkHistory(file, '--model', 'register', '--json');
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ stuck: { answer: { value: read } }, states: [asked] });
  });

  test('--json names the anomalies that a weaker consistency permits', { tags: 'full' }, () => {
    const { code, stdout } = checkHistory('write-skew.edn', '--model', 'list-append', '--consistency', 'snapshot-isolation', '--json');
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'snapshot-isolation', anomalies: [], permitted: ['write skew'] });
  });

  test('--json has the verdict unknown when the search reaches its bound', { tags: 'full' }, () => {
    const { stdout } = checkHistory('register-stale-read.edn', '--model', 'register', '--steps', '1', '--json');
    expect(JSON.parse(stdout)).toMatchObject({ verdict: 'unknown', reason: 'the search reached its bound on steps' });
  });
});

test.each([
  ['register', ':write 1'],
  ['list-append', ':txn [[:append :x 1]]'],
])('a history of a %s in which no operation succeeded is undecided', { tags: 'full' }, (model, operation) => {
  const file = written(`${model}.edn`, `[0 :invoke ${operation}]`, `[0 :info ${operation}]`);
  const { code, stdout } = checkHistory(file, '--model', model);
  expect([code, stdout]).toEqual([3, expect.stringMatching(/: unknown\n {2}No operation succeeded/)]);
  expect(JSON.parse(checkHistory(file, '--model', model, '--json').stdout)).toMatchObject({ verdict: 'unknown', operations: 1 });
});

test.each([
  ['register', ':read :result 7', 3],
  ['mutex', ':acquire', 0],
])('a history of a %s without the field value passes only if its model needs none', { tags: 'full' }, (model, operation, code) => {
  const file = written('no-value.edn', ...['invoke', 'ok'].map((type) => `{:process 0 :type :${type} :f ${operation}}`));
  expect(checkHistory(file, '--model', model).code).toBe(code);
});

test('a weak model lists what was lost and what was duplicated', { tags: 'full' }, () => {
  const operation = (f: string, value: number): string[] => ['invoke', 'ok'].map((type) => JSON.stringify({ type, process: 0, f, value }));
  const twice = [...operation('enqueue', 1), ...operation('dequeue', 1), ...operation('dequeue', 1)];
  const good = checkHistory(written('twice.json', ...twice), '--model', 'total-queue', '--json');
  expect(good.code).toBe(0);
  expect(JSON.parse(good.stdout)).toMatchObject({ verdict: 'valid', violations: [], allowed: [{ kind: 'duplicated', value: 1 }] });
  const bad = checkHistory(written('lost.json', ...twice, ...operation('enqueue', 2)), '--model', 'total-queue');
  const undrained = checkHistory(
    written('undrained.json', ...twice.slice(0, 4), ...operation('enqueue', 2)),
    '--model',
    'total-queue',
    '--json',
  );
  expect(undrained.code).toBe(0);
  expect(JSON.parse(undrained.stdout)).toMatchObject({ verdict: 'linearizable', notes: [expect.stringContaining('never read')] });
  expect(bad.code).toBe(1);
  expect(bad.stdout).toContain('  1 lost:\n    2 was acknowledged, and never delivered (line 7)\n  1 duplicated, which is allowed:');
});

test.each([
  ['total-queue', ['ok :enqueue 1', 'ok :enqueue 2', 'ok :dequeue 1', 'fail :dequeue nil'], '2 was acknowledged, and never delivered'],
  ...fullOnly(
    ['set-full', ['ok :add 1', 'fail :read nil'], 'no added element was read'],
    ['jepsen-bank', ['ok :transfer {}', 'ok :read {0 3, 1 999}'], 'the only read has no total'],
    ['counter', ['ok :add 1', 'ok :add 5'], 'no operation that shows the state'],
    ['rw-register', ['ok :txn [[:w :x 1]]'], 'no operation that shows the state'],
  ),
])('a history of a %s that has compared nothing is undecided', (model, responses, reason) => {
  const entries = responses.flatMap((response) => [`[0 :${response.replace(/^\w+/, 'invoke')}]`, `[0 :${response}]`]);
  const { code, stdout } = checkHistory(written('nothing.edn', ...entries), '--model', model, '--json');
  expect([code, JSON.parse(stdout)]).toMatchObject([3, { verdict: 'unknown', reason: expect.stringContaining(reason) }]);
});
