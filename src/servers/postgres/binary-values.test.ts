import { expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { plainWords } from '../../../reports/plain-events.js';
import { logOf } from '../../../runner/cases/case-file.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import { resultOf } from '../../node/fixtures/result-of.js';
import { simulation } from '../../node/simulation.js';
import { binaryText } from './binary-values.js';
import { connect, database } from './fixtures/clients.js';

const SAMPLES: Readonly<Record<string, readonly string[]>> = {
  bool: ['t', 'f'],
  int2: ['-32768', '7'],
  int4: ['1', '-1', '1094861636'],
  int8: ['-9223372036854775808', '9007199254740993'],
  oid: ['4294967295'],
  float4: ['0.1', '-3.14159', 'NaN'],
  float8: ['0.1', '-Infinity', '123456.789'],
  numeric: ['0', '0.00', '-12.50', '10000', '100000000.00001', '0.00000123', 'NaN', '-Infinity'],
  text: ['', 'null', 'a "b", \\ é'],
  name: ['n'],
  bpchar: ['c'],
  varchar: ['v'],
  json: ['{"a": [1]}'],
  jsonb: ['{"a": [1]}'],
  uuid: ['00112233-4455-6677-8899-aabbccddeeff'],
  date: ['1999-12-31', '2024-02-29', 'infinity'],
  time: ['00:00:00', '23:59:10.5'],
  timestamp: ['1969-07-20 20:17:40.000001', '2030-01-01 00:00:00', '-infinity'],
  timestamptz: ['2024-06-01 12:00:00.25+02', 'infinity'],
  interval: ['0', '35 seconds', '-90 minutes', '14 months 1 day 100 hours'],
};

const EXPRESSIONS = Object.entries(SAMPLES).flatMap(([type, samples]) => {
  const values = samples.map((sample) => `'${sample}'::${type}`);
  const row = `array[${values.join()}, null]`;
  return [...values, row, `array[${row}, ${row}]`, `'{}'::${type}[]`];
});

test('values and their arrays read as PostgreSQL writes them', { tags: 'slow' }, async () => {
  const pairs = await resultOf(async (sim) => {
    const db = await database(sim);
    return EXPRESSIONS.map((expression) => {
      const [type] = db.query(`select oid::int, typsend::text send from pg_type where oid = pg_typeof(${expression})`);
      const [forms] = db.query(`select encode(${String(type?.['send'])}(${expression}), 'hex') hex, format('%s', ${expression}) as text`);
      return [binaryText(Buffer.from(String(forms?.['hex']), 'hex'), Number(type?.['oid'])), String(forms?.['text'])];
    });
  });
  expect(pairs.map(([decoded]) => decoded)).toEqual(pairs.map(([, text]) => text));
});

test.each([
  ['an unknown type', '00000001', 99_999],
  ['an integer of another length', '0000000001', 23],
  ['a short numeric', '0002000000000000', 1_700],
  ['an array that is longer than its bytes', '0000000100000000000000177fffffff00000001', 1_007],
])('%s is not decoded', (_name, hex, type) => {
  expect(binaryText(Buffer.from(hex, 'hex'), type)).toBeUndefined();
});

test.each([
  ['0001e240', '123456 or \\x0001e240'],
  ['ff00', '-256 or \\xff00'],
  ['61626364', undefined],
  ['000102', undefined],
])('the bytes %s of a parameter whose type is unknown are shown as %s', (hex, text) => {
  expect(binaryText(Buffer.from(hex, 'hex'), 0)).toBe(text);
});

test('reports decode parameters and columns, and the hashed event keeps the bytes', async () => {
  const scenario = simulation('binary', async (sim) => {
    await database(sim);
    await sim.host('app', async () => {
      const client = await connect();
      // The error skips a Describe. After that, the client prepares a statement and lets the server choose its types, as drivers do.
      await client.query('select nothing where $1', [true]).catch(() => undefined);
      await client.query('select 1');
      const { connection } = client;
      const text = 'select v, $2::text from t where k = $1';
      await new Promise((resolve) => {
        const ignore = (): void => undefined;
        const handlers = {
          handleRowDescription: ignore,
          handleDataRow: ignore,
          handleCommandComplete: ignore,
          handleReadyForQuery: resolve,
        };
        const submit = (): void => {
          connection.parse({ name: 'own', text, types: [] }, true);
          connection.describe({ type: 'S', name: 'own' }, true);
          connection.bind({ statement: 'own', values: [Buffer.of(0, 0, 0, 2), 'plain'], binary: 'yes' }, true);
          connection.execute({}, true);
          connection.sync();
        };
        client.query({ ...handlers, submit });
      });
      await client.end();
    }).finished;
  });
  await prepareHere(scenario);
  const { run, trace } = await runHere(draw(0, scenario, { faults }), { scenario, faults, record: true });
  const event = trace.findLast(({ body }) => body.type === 'handle') ?? expect.unreachable();
  expect(event.observed).toMatchObject({ request: "select v, 'plain'::text from t where k = 2", result: 'SELECT 1 (20, plain)' });
  expect(plainWords(event)).toContain('(20, plain)');
  expect(event.body).toMatchObject({ values: ['\\x00000002', 'plain'], rows: [['\\x00000014', 'plain']] });
  expect(event.body).toMatchObject({ decoded: { values: ['2', 'plain'], rows: [['20', 'plain']] } });
  expect(logOf(trace).join()).not.toContain('decoded');
  expect((await runHere(draw(0, scenario, { faults }), { scenario, faults })).run.traceHash).toBe(run.traceHash);
});
