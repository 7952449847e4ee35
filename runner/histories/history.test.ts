import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parseEdn, parseJsonValues } from './edn.js';
import { readHistory } from './history-file.js';
import type { HistoryValue } from '../../src/checkers/histories/history.js';
import type { Invocation } from '../../src/checkers/histories/history.js';
import { checkTransactionHistory } from '../../src/checkers/histories/transaction-history.js';
import { areTransactions, checkHistory, type HistoryModelName } from '../../src/checkers/histories/history-models.js';

const example = (name: string): string => readFileSync(new URL(`examples/${name}`, import.meta.url), 'utf8');
const check = (model: HistoryModelName, text: string, stepsMax = 10_000) =>
  checkHistory(model, 'h', readHistory([{ file: 'h', text }]).invocations, stepsMax);
const lines = (...entries: readonly string[]): string => entries.join('\n');

describe('EDN', () => {
  it.each([
    ['{:a 1, :b [1 -2.5 3N nil true]}', [{ a: 1, b: [1, -2.5, 3, null, true] }]],
    ['#jepsen.history.Op{:f :read} ; comment\n#{1 2} (a b)', [{ f: 'read' }, [1, 2], ['a', 'b']]],
    ['{1 10, [2 3] 4} #_ {:not this} "a\\n\\u0041\\""', [{ 1: 10, '[2,3]': 4 }, 'a\nA"']],
    ['', []],
  ])('reads %s', (text, values) => {
    expect(parseEdn(text).values).toEqual(values);
  });

  it('keeps integers of any size exact, and sets equal in any order', () => {
    expect(parseEdn('1589367458073308289 9007199254740993N 1.5M 12').values).toEqual([1589367458073308289n, 9007199254740993n, 1.5, 12]);
    expect(parseEdn('#{3 1 2}').values).toEqual(parseEdn('#{2 3 1}').values);
  });

  it('keeps a decimal exact that a number would round', () => {
    expect(parseEdn('0.10M 12345678901234567890.010M').values).toEqual([0.1, '12345678901234567890.01M']);
  });

  it('reads characters, special numbers and several JSON values', () => {
    expect(parseEdn('\\a \\newline \\{ ##Inf').values).toEqual(['a', '\n', '{', 'Inf']);
    expect(parseJsonValues('{"a":1,} // comment\n[true, null, "\\u0041\\/"],').values).toEqual([{ a: 1 }, [true, null, 'A/']]);
  });

  it.each([
    ['{:type :ok}\n{:type :in', 1, 2],
    ['[{:type :ok}\n\n{:type "in', 1, 3],
    ['[{:type :ok}\n', 1, 2],
  ])('knows where %j was cut off', (text, whole, cut) => {
    const document = parseEdn(text);
    expect(document.cut).toBe(cut);
    expect(document.values.flat()).toHaveLength(whole);
  });

  it.each([
    ['[0 :invoke :read nil', '[0 :ok :read 2]'],
    ['["ann", "invoke", "read", null', '["ann", "ok", "read", 2]'],
  ])('tells the missing bracket of %s from a cut', (open, next) => {
    expect(() => parseEdn(`${next}\n${open}\n${next}`)).toThrow("for the '[' of line 2");
    expect(parseEdn(`${next}\n${open}`).cut).toBe(2);
  });

  it('accepts a cut at any character of an operation', () => {
    const last = '#jepsen.history.Op{:type :ok, :at #inst "2026\\n", :value #{1.5 \\a}, #_ :x :f [nil ##Inf]}';
    for (const first of ['{:type :invoke}\n', '[{:type :invoke}\n'])
      for (let length = 1; length < last.length; length++) {
        const { values, cut } = parseEdn(first + last.slice(0, length));
        expect([values.flat(), cut]).toEqual([[{ type: 'invoke' }], 2]);
      }
  });

  it('knows the line of each map', () => {
    const { values, lines: at } = parseEdn('; first\n{:a "x\ny"}\n\n{:b 1}');
    expect(values.map((value) => at.get(value))).toEqual([2, 5]);
  });

  it.each([
    ['{:type :ok\n{:type :ok}', 2, /the file ends.*'\}' for the '\{' of line 1/],
    ['\n[1 2}', 2, /'\}'.*'\[' of line 2/],
    ['{:a}', 1, /the key "a" of a map has no value/],
    ['{:a 1}}', 1, /'\}' has no opening bracket/],
    ['{:type "abc}\n{:type :ok}', 1, /no closing quote/],
    ['"\\q"', 1, /unknown escape sequence/],
    ['[#_]', 1, /must be followed by a value/],
    ['['.repeat(300), 1, /nested more than 200/],
  ])('rejects %s', (text, line, message) => {
    expect(() => parseEdn(text)).toThrow(expect.objectContaining({ line, message: expect.stringMatching(message) }));
  });
});

describe('histories', () => {
  it('finds a stale read, and skips the nemesis', () => {
    const { result, operations, invocationOf } = check('register', example('register-stale-read.edn'));
    expect(operations).toBe(3);
    if (result.verdict !== 'no') throw new Error(result.verdict);
    expect(invocationOf(result.stuck).call.line).toBe(7);
    expect(result.prefix.map((operation) => invocationOf(operation).call.line)).toEqual([2, 5]);
    expect(result.states).toEqual(['2']);
  });

  it('reads a vector of maps, in which an unknown compare-and-set took effect and a failed one did not', () => {
    expect(check('cas', example('cas.edn')).result.verdict).toBe('yes');
    expect(check('cas', example('cas.edn').replace(':value 3,', ':value 4,')).result.verdict).toBe('no');
  });

  it('reads JSON lines and a JSON array', () => {
    const text = example('kv.jsonl');
    expect(check('kv', text).result.verdict).toBe('yes');
    expect(check('kv', `[${text.trim().split('\n').join(',')}]`).result.verdict).toBe('yes');
    expect(
      check('kv', text.replace('"value":["x",null],"process":1,"time":8', '"value":["x",1],"process":1,"time":8')).result.verdict,
    ).toBe('no');
  });

  const call = (f: string, asked: string, answered: string, process = 0): string =>
    lines(
      `{:type :invoke, :process ${process}, :f :${f}, :value ${asked}}`,
      `{:type :ok, :process ${process}, :f :${f}, :value ${answered}}`,
    );

  it.each([
    [
      'list-append',
      [call('append', '[x 1]', '[x 1]'), call('read', '[x nil]', '[x [1]]')],
      [call('append', '[x 1]', '[x 1]'), call('read', '[x nil]', '[x []]')],
    ],
    [
      'set',
      [call('add', '1', '1'), call('add', '2', '2'), call('remove', '1', '1'), call('read', 'nil', '#{2}')],
      [call('add', '1', '1'), call('read', 'nil', '#{}')],
    ],
    [
      'ledger',
      [
        call('deposit', '{:to 0 :amount 9}', 'nil'),
        call('transfer', '{:from 0 :to 1 :amount 4}', 'nil'),
        call('read', 'nil', '{0 5, 1 4}'),
        call('balance', '[1 nil]', '[1 4]'),
      ],
      [call('deposit', '{:to 0 :amount 9}', 'nil'), call('transfer', '{:from 0 :to 1 :amount 10}', 'nil')],
    ],
    [
      'agent',
      [call('create', '[g 1]', 'nil'), call('update', '[g 2]', 'nil'), call('get', '[g nil]', '[g 2]'), call('delete', '[g nil]', 'nil')],
      [call('update', '[g 2]', 'nil')],
    ],
  ] as const)('knows %s', (model, good, bad) => {
    expect(check(model, lines(...good)).result.verdict).toBe('yes');
    expect(check(model, lines(...bad)).result.verdict).toBe('no');
  });

  it('gives the verdict unknown at its bound', () => {
    expect(check('register', example('register-stale-read.edn'), 1).result.verdict).toBe('unknown');
  });

  it.each([
    ['', /^h has no operation/],
    ['{:type :maybe, :process 0, :f :read}', /^h, line 1: field type is "maybe"; it must be one of/],
    ['{:type :invoke, :f :read}', /line 1: field process is missing/],
    ['{:type :invoke, :process 0}', /line 1: field f is missing/],
    [
      lines('{:type :invoke, :process 0, :f :read}', '{:type :invoke, :process 0, :f :read}'),
      /line 2: field process: 0 invokes read before its read of line 1 has completed/,
    ],
    ['{:type :ok, :process 0, :f :read}', /line 1: field type: ok completes an operation of process 0, which has not invoked one/],
    [lines('{:type :invoke, :process 0, :f :read}', '{:type :ok, :process 0, :f :write}'), /line 2: field f: write completes the read/],
    ['{:type :invoke, :process 0, :f :jump}', /line 1: field f: this model has no operation jump; it has read, write/],
    ['{"type":"invoke",\n', /line 1: the file ends in the middle of its first operation/],
    ['[{"type":"invoke","process":0,"f":"read"},\n{"type":}]', /line 2: this is not JSON/],
    ['[\n{"type":"invoke","process":"[","f":"re\\"ad"},\n\n {"type":"later"}]', /line 4: field process is missing/],
    ['[{"type":"invoke"}\n}', /line 2: '}' comes before the '\]'/],
    ['[{"type":"invoke"}]\n12', /line 1: .* is not a map/],
    ['{:type :invoke', /line 1: the file ends/],
    ['2026-12-20 10:00:00,123{GMT}\tINFO\t[main] jepsen.core: Running test', /h is a log, not a history; .* history\.edn/],
    ['0\t:invoke\t:read\tnil\n0\t:ok\t:read\t[1\n', /line 2: .*check history\.edn of the same directory/],
    ['12', /line 1: 12 is not a map/],
  ])('rejects %j', (text, message) => {
    expect(() => check('register', text)).toThrow(expect.objectContaining({ name: 'UsageError', message: expect.stringMatching(message) }));
  });

  it('names the field of a wrong value', () => {
    expect(() => check('kv', '{:type :invoke, :process 0, :f :get, :value 1}')).toThrow(
      /line 1: field value of get is 1; it must be a key and a value/,
    );
  });

  const WRITE = ['{"type":"invoke","process":0,"f":"write","value":1}', '{"type":"ok","process":0,"f":"write","value":1}'] as const;
  const STALE = ['{"type":"invoke","process":1,"f":"read","value":null}', '{"type":"ok","process":1,"f":"read","value":2}'] as const;

  it.each([
    ['an array with a trailing comma', (entries: readonly string[]) => `[\n${entries.join(',\n')},\n]`],
    ['objects with a comma behind each', (entries: readonly string[]) => entries.map((entry) => `${entry},\n`).join('')],
    [
      'pretty-printed objects',
      (entries: readonly string[]) => entries.map((entry) => JSON.stringify(JSON.parse(entry), null, 2)).join('\n'),
    ],
    ['a list inside an object', (entries: readonly string[]) => `{"name":"test","history":[${entries.join(',')}]}`],
    ['Windows line ends', (entries: readonly string[]) => entries.join('\r\n')],
    ['a comment', (entries: readonly string[]) => `// recorded\n${entries.join('\n')}`],
  ])('reads JSON as %s', (_, written) => {
    expect(check('register', written(WRITE)).result.verdict).toBe('yes');
    expect(check('register', written([...WRITE, ...STALE])).result.verdict).toBe('no');
  });

  it('reads tuples, and the short form that Jepsen calls history.txt', () => {
    expect(check('register', '[0 :invoke :write 1]\n[0 :ok :write 1]').operations).toBe(1);
    const text = '0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n:nemesis\t:info\t:start\tnil\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n';
    expect(check('register', text).result.verdict).toBe('no');
    expect(readHistory([{ file: 'history.txt', text }]).notes).toEqual([expect.stringMatching(/history\.edn/)]);
  });

  it('uses a file that was cut off up to its last whole entry, and says so', () => {
    for (const text of [`${WRITE.join('\n')}\n{"type":"invoke","proc`, `[${WRITE.join(',\n')},\n`]) {
      const { invocations, notes } = readHistory([{ file: 'h', text }]);
      expect(invocations).toHaveLength(1);
      expect(notes).toEqual([expect.stringMatching(/^h ends in the middle of an operation on line \d\./)]);
    }
  });

  it.each(['1589367458073308290', '{"b":1,"a":{"d":1,"c":2}}'])('compares %s by value', (value) => {
    const history = (read: string): string =>
      lines(
        `{"type":"invoke","process":0,"f":"write","value":${value}}`,
        `{"type":"ok","process":0,"f":"write","value":null}`,
        '{"type":"invoke","process":1,"f":"read","value":null}',
        `{"type":"ok","process":1,"f":"read","value":${read}}`,
      );
    expect(check('register', history(value.replace('{"b":1,"a":{"d":1,"c":2}}', '{"a":{"c":2,"d":1},"b":1}'))).result.verdict).toBe('yes');
    expect(check('register', history('1589367458073308289')).result.verdict).toBe('no');
  });

  describe('several logs', () => {
    const entry = (type: string, process: number, f: string, value: number | null, time: number): string =>
      JSON.stringify({ type, process, f, value, time });
    const writer = lines(entry('invoke', 0, 'write', 1, 10), entry('ok', 0, 'write', 1, 20));
    const reader = (value: number | null, time = 30): string =>
      lines(entry('invoke', 0, 'read', null, time), entry('ok', 0, 'read', value, time + 10));
    const verdict = (...texts: readonly string[]): string =>
      checkHistory('register', 'h', readHistory(texts.map((text, at) => ({ file: `${at}.jsonl`, text }))).invocations, 1_000).result
        .verdict;

    it('are ordered by time, in one file or in several with the same process', () => {
      expect(verdict(reader(null), writer)).toBe('no');
      expect(verdict(reader(1), writer)).toBe('yes');
      expect(verdict(lines(reader(null), writer))).toBe('no');
      // Equal times are concurrent.
      expect(verdict(reader(null, 20), writer)).toBe('yes');
    });

    it('may have a call and its answer in files that follow each other', () => {
      const [call = '', answer = ''] = writer.split('\n');
      expect(verdict(call, lines(answer, reader(null)))).toBe('no');
    });

    it('need a time', () => {
      expect(() => verdict(writer, '{"type":"invoke","process":1,"f":"read"}')).toThrow(/1\.jsonl, line 1: field time is not a number/);
    });

    it('are ordered as the file is when index counts up', () => {
      const indexed = lines(reader(null), writer)
        .split('\n')
        .map((text, index) => JSON.stringify({ ...(JSON.parse(text) as object), index }));
      expect(verdict(lines(...indexed))).toBe('yes');
    });
  });

  it.each([
    [
      'cas-register',
      [call('write', '[0 3]', '[0 3]'), call('read', '[0 nil]', '[0 3]'), call('cas', '[0 [3 1]]', '[0 [3 1]]')],
      '[0 3]',
      '[0 2]',
    ],
    ['set-full', [call('add', '[0 7]', '[0 7]'), call('add', '[1 8]', '[1 8]'), call('read', '[0 nil]', '[0 #{7}]')], '#{7}', '#{8}'],
    ['counter', [call('add', '2', '2'), call('increment', 'nil', 'nil'), call('read', 'nil', '3')], ':value 3', ':value 4'],
    ['mutex', [call('acquire', 'nil', 'nil'), call('release', 'nil', 'nil'), call('acquire', 'nil', 'nil', 1)], ':release', ':acquire'],
    [
      'fifo-queue',
      [call('enqueue', '1', '1'), call('enqueue', '2', '2'), call('dequeue', 'nil', '1')],
      ':dequeue, :value 1',
      ':dequeue, :value 2',
    ],
    [
      'queue',
      [call('enqueue', '1', '1'), call('enqueue', '2', '2'), call('dequeue', 'nil', '2')],
      ':dequeue, :value 2',
      ':dequeue, :value 3',
    ],
    ['total-queue', [call('enqueue', '1', '1'), call('enqueue', '2', '2'), call('drain', 'nil', '[2 1]')], '[2 1]', '[2]'],
    ['bank', [call('deposit', '{:to 0 :amount 9}', 'nil'), call('read', 'nil', '{0 9, 1 0}')], '{0 9', '{0 -9'],
  ] as const)('knows what Jepsen calls %s', (model, good, from, to) => {
    const text = lines(...good);
    expect(check(model, text).result.verdict).toBe('yes');
    expect(text).toContain(from);
    expect(check(model, text.replaceAll(from, to)).result.verdict).toBe('no');
  });

  it('shows the state of an empty queue', () => {
    expect(check('queue', call('dequeue', 'nil', '1')).result).toMatchObject({ verdict: 'no', states: ['[]'] });
  });

  it('lets a dequeue without an answer take any item', () => {
    const lost = '{:type :invoke, :process 5, :f :dequeue, :value nil}\n{:type :info, :process 5, :f :dequeue, :value nil}';
    const good = [call('enqueue', '1', '1'), lost, call('dequeue', 'nil', 'nil')];
    expect(check('queue', lines(...good)).result.verdict).toBe('yes');
    expect(check('queue', lines(call('enqueue', '3', '3'), ...good)).result.verdict).toBe('no');
  });

  it.each([
    ['[[:jump x 1]]', /line 1: \["jump","x",1\] is not an operation of a transaction/],
    ['[[:w x 1] [:w x 1]]', /line 1: 1 is written to x a second time; .* write each value only once/],
    ['[[:w x nil]]', /line 1: null is written to x, and is also its first value/],
  ])('rejects the transaction %s', (value, message) => {
    const { invocations } = readHistory([{ file: 'h', text: `{:type :invoke, :process 0, :f :txn, :value ${value}}` }]);
    expect(areTransactions('rw-register', invocations)).toBe(true);
    const bounds = { consistency: 'serializable', stepsMax: 100, initial: null } as const;
    expect(() => checkTransactionHistory('h', invocations, bounds)).toThrow(message);
    expect(() => checkHistory('kv', 'h', invocations, 100)).toThrow(/transactions need list-append or rw-register/);
  });

  it('draws the cycle of an anomaly', () => {
    const text = lines(
      '{:type :invoke, :process 0, :f :write, :value [[:w x 1] [:w y 1]]}',
      '{:type :invoke, :process 1, :f :read, :value [[:r x nil] [:r y nil]]}',
      '{:type :ok, :process 0, :f :write, :value [[:w x 1] [:w y 1]]}',
      '{:type :ok, :process 1, :f :read, :value [[:r x 1] [:r y nil]]}',
    );
    const { invocations } = readHistory([{ file: 'h', text }]);
    const { evidence } = checkTransactionHistory('h', invocations, { consistency: 'serializable', stepsMax: 100, initial: null });
    expect(evidence?.stuck).toBeUndefined();
    expect(evidence?.operations.map(({ client, place }) => [client, place])).toEqual([
      ['1', 1],
      ['0', 2],
    ]);
    expect(evidence?.reasons[0]).toMatch(/^G-single: .*read skew/);
  });

  describe('the first value', () => {
    const checkFrom = (model: HistoryModelName, text: string, initial?: HistoryValue) =>
      checkHistory(model, 'h', readHistory([{ file: 'h', text }]).invocations, {
        stepsMax: 1_000,
        ...(initial === undefined ? {} : { initial }),
      });
    it.each([
      ['register', call('read', 'nil', '0'), 0],
      ['kv', call('get', '[x nil]', '[x ""]'), ''],
      [
        'bank',
        lines(call('read', 'nil', '{0 9, 1 1}'), call('transfer', '{:from 0 :to 1 :amount 4}', 'nil'), call('read', 'nil', '{0 5, 1 5}')),
        { 0: 9, 1: 1 },
      ],
      ['set', call('read', 'nil', '#{1 2}'), [1, 2]],
      ['list-append', call('read', '[x nil]', '[x [1]]'), [1]],
      ['counter', call('read', 'nil', '5'), 5],
      ['counter', lines(call('add', '2', '2'), call('read', 'nil', '5')), 3],
      ['cas', lines(call('cas', '[0 1]', '[0 1]'), call('read', 'nil', '1')), 0],
      ['bank', lines(call('transfer', '{:from 0 :to 1 :amount 4}', 'nil'), call('read', 'nil', '{0 5, 1 5}')), { 0: 9, 1: 1 }],
      [
        'counter',
        lines(
          '[7 :invoke :add 2]',
          '[8 :invoke :read nil]',
          '[8 :ok :read 5]',
          '[9 :invoke :add 1]',
          '[9 :ok :add 1]',
          '[7 :ok :add 2]',
          '[9 :invoke :add 9]',
          '[7 :invoke :add 9]',
          call('read', 'nil', '6'),
        ),
        3,
      ],
    ] as const)('of %s can be given, and is named when only that is wrong', (model, text, initial) => {
      const { result, validInitial } = checkFrom(model, text);
      expect(result.verdict).toBe('no');
      expect(validInitial).toEqual(initial);
      expect(checkFrom(model, text, initial).result.verdict).toBe('yes');
    });

    it('does not explain other failures', () => {
      expect(() => checkFrom('counter', call('read', 'nil', 'x'))).toThrow('line 2: field value of read is "x"; it must be an integer');
      expect(checkFrom('counter', lines(call('add', '2', '2'), call('read', 'nil', '0'))).validInitial).toBeUndefined();
      expect(
        checkFrom('register', lines(call('read', 'nil', '0'), call('write', '1', '1'), call('read', 'nil', '0'))).validInitial,
      ).toBeUndefined();
      expect(() => checkFrom('bank', call('read', 'nil', '{}'), 7)).toThrow(
        /--initial '7' is not valid; this model needs a map of balances/,
      );
      expect(() => checkFrom('mutex', call('acquire', 'nil', 'nil'), 7)).toThrow(/--initial does not work with the model mutex/);
    });
  });
});

describe('transactions as Elle writes them', () => {
  const read = (...entries: readonly string[]) => readHistory([{ file: 'h', text: lines(...entries) }]);
  const anomalies = (...entries: readonly string[]): readonly string[] => {
    const { invocations } = read(...entries);
    expect(areTransactions('list-append', invocations)).toBe(true);
    const { result } = checkTransactionHistory('h', invocations, { consistency: 'strict-serializable', stepsMax: 10_000, initial: null });
    return result.anomalies.map(({ name }) => name);
  };

  it('are a session for each process, even without invocations', () => {
    const check = (invocations: readonly Invocation[]) =>
      checkTransactionHistory('h', invocations, { consistency: 'strong-session-serializable', stepsMax: 10_000, initial: null });
    const staleRead = (reader: number) =>
      read('{:type :ok, :process 0, :value [[:append :a 1]]}', `{:type :ok, :process ${reader}, :value [[:r :a nil]]}`).invocations;
    expect(check(staleRead(1)).result.verdict).toBe('yes');
    expect(check(staleRead(0)).evidence?.reasons).toContain('T2 comes before T1: the same client ran T2 first.');
    const overlapping = staleRead(0).map((one) => ({ ...one, call: { ...one.call, line: 9 } }));
    expect(() => check(overlapping)).toThrow('client 0 runs two transactions at once');
  });

  it('need no f', () => {
    const skew = ['invoke', 'ok'].flatMap((type) => [
      `{:type :${type}, :process 0, :value [[:r :a nil] [:append :b 1]]}`,
      `{:type :${type}, :process 1, :value [[:r :b nil] [:append :a 1]]}`,
    ]);
    expect(anomalies(...skew, '{:type :info, :process :nemesis, :f :kill}')).toEqual(['write skew']);
  });

  it('need no process while they do not overlap', () => {
    const [append, appended] = ['{:type :invoke, :value [[:append :a 1]]}', '{:type :ok, :value [[:append :a 1]]}'];
    const get = '{:type :invoke, :value [[:r :a nil]]}';
    expect(anomalies(append, appended, get, '{:type :ok, :value [[:r :a [1]]]}')).toEqual([]);
    expect(anomalies(append, appended, get, '{:type :ok, :value [[:r :a []]]}')).toEqual(['G-single']);
    expect(() => read(append, get, appended)).toThrow('line 2: field process is missing, and this transaction overlaps that of line 1');
    expect(() => read('{:type :invoke, :process 0, :value [[:append :a 1]]}', appended)).toThrow('line 2: field process is missing');
  });

  it('are concurrent when the history has only completions', () => {
    const append = '{:type :ok, :value [[:append :a 1] [:r :b [1]]]}';
    expect(anomalies('{:type :ok, :value [[:append :b 1]]}', append, '{:type :ok, :value [[:r :a []]]}')).toEqual([]);
    expect(anomalies(append, '{:type :ok, :value [[:append :b 1] [:r :a [1]]]}')).toEqual(['G1c']);
    expect(read(append).notes).toEqual([expect.stringContaining('real time is not checked')]);
  });
});

it.each([
  '[[0,"invoke","read",null],[0,"ok","read",null]]',
  '[0, "invoke", "read", null]\n[0, "ok", "read", null]',
  '// nil\n[[0,"invoke","read",null],[0,"ok","read",null]]',
  '[[0,"invoke","read",null],[0,"ok","read",null,"got nil from :n1"]]',
  '[{ // call\n"process":0,"type":"invoke","f":"read"},{"process":0,"type":"ok","f":"read","value":null}]',
  '{:type :register, :history [[0 :invoke :read nil] [0 :ok :read nil]]}',
  '[0, "invoke", "read", nil]\n[0, "ok", "read", nil]',
])('the operation in %j reads nothing', (text) => {
  expect(check('register', text)).toEqual(check('register', '[0 :invoke :read nil]\n[0 :ok :read nil]'));
});

it.each(['kv', 'list-append'] as const)('a read of %s must not return another key', (model) => {
  expect(() => check(model, '[0 :invoke :read [x nil]]\n[0 :ok :read [y nil]]')).toThrow(/line 2: .*the key of its call, x/);
});

it('transactions that only read empty lists are valid for lists, and not for registers', () => {
  const { invocations } = readHistory([{ file: 'h', text: '{:type :ok, :value [[:r :a []] [:r :b nil]]}' }]);
  const bounds = { consistency: 'serializable', stepsMax: 100, initial: null } as const;
  expect(checkTransactionHistory('h', invocations, bounds, 'list-append').result.verdict).toBe('yes');
  expect(checkTransactionHistory('h', invocations, bounds, 'register').result.verdict).toBe('no');
});

describe('the field key', () => {
  const entry = (type: string, f: string, value: number | null, key?: string): string =>
    JSON.stringify({ type, process: 0, f, value, key });
  const write = [entry('invoke', 'write', 1, 'a'), entry('ok', 'write', 1, 'a')];

  it.each([
    [3, 1, [...write, entry('invoke', 'read', null), entry('ok', 'read', 1)]],
    [1, 2, [entry('invoke', 'read', null), entry('ok', 'read', null, 'b')]],
  ])('must not be missing in the call of line %i if line %i has it', (line, other, entries) => {
    expect(() => check('register', lines(...entries))).toThrow(`h, line ${line}: field key is missing, but line ${other} has one; give`);
  });

  it('may be missing in responses and in entries of the nemesis', () => {
    const nemesis = '{"type":"info","process":"nemesis","f":"kill"}';
    const history = lines(...write, nemesis, entry('invoke', 'read', null, 'b'), entry('ok', 'read', 1));
    expect(check('register', history).result).toMatchObject({ verdict: 'no', part: 'b' });
  });

  it('may name the account of a balance alone', () => {
    const deposit = ['invoke', 'ok'].map((type) => JSON.stringify({ type, process: 0, f: 'deposit', value: { to: 'a', amount: 5 } }));
    const history = lines(...deposit, entry('invoke', 'balance', null, 'a'), entry('ok', 'balance', 5, 'a'));
    expect(check('ledger', history).result.verdict).toBe('yes');
  });

  it.each(['register', 'kv'] as const)('of a response must be that of its call in a %s', (model) => {
    const history = lines(...write, entry('invoke', 'read', null, 'a'), entry('ok', 'read', 1, 'b'));
    expect(() => check(model, history)).toThrow('line 4: field key is b; it must be the key of its call, a');
  });
});

it('an increment without an amount shows that pairs have keys', () => {
  const history = '[0 :invoke :increment [a nil]] [0 :ok :increment [a 2]] [0 :invoke :increment [a nil]] [0 :ok :increment [a 2]]';
  expect(check('counter', history).result).toMatchObject({ verdict: 'no', part: 'a' });
});

it.each([
  ['kv', ':put [x 4]', ':cas [x [5 6]]', 'yes'],
  ['kv', ':put [x 5]', ':cas [x [5 6]]', 'no'],
  ['agent', ':create [x 1]', ':create [x 2]', 'yes'],
  ['agent', ':create [x 1]', ':delete [x nil]', 'no'],
  ['agent', ':create [x 1]', ':update [x false]', 'yes'],
] as const)('in a %s after %s, the response [x false] to %s gives the verdict %s', (model, first, second, verdict) => {
  const history = `[0 :invoke ${first}] [0 :ok ${first}] [0 :invoke ${second}] [0 :ok ${second.split(' ')[0]} [x false]]`;
  expect(check(model, history).result.verdict).toBe(verdict);
});

it('a balance must not return another account', () => {
  const history = '[0 :invoke :balance [x nil]]\n[0 :ok :balance [y 0]]';
  expect(() => check('ledger', history)).toThrow(/line 2: .*the key of its call, x/);
});

it.each(['nil', '[[:w x 1]]'])('the response %s must not leave out the reads of its transaction', (response) => {
  const { invocations } = readHistory([{ file: 'h', text: `[0 :invoke :txn [[:w x 1] [:r y nil]]] [0 :ok :txn ${response}]` }]);
  const bounds = { consistency: 'serializable', stepsMax: 100, initial: null } as const;
  expect(() => checkTransactionHistory('h', invocations, bounds)).toThrow(
    'line 1: the response to this transaction lacks some of its reads',
  );
});
