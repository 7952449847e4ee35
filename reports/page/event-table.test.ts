import { expect, test } from 'vitest';
import type { TraceEvent } from '../../src/core/trace.js';
import { arrowsBetween, causesOf, effectsOf } from './causes-shown.js';
import { encodeEvents } from './event-columns.js';
import { EventTable } from './event-table.js';

type Row = readonly [at: number, node: string, type: string, cause: number, fields?: Readonly<Record<string, string | number>>];
const traceOf = (...rows: readonly Row[]): readonly TraceEvent[] =>
  rows.map(([at, node, type, cause, fields], index) => ({ index, at, node, incarnation: 1, life: 1, cause, body: { type, ...fields } }));
const tableOf = (trace: readonly TraceEvent[]): EventTable => new EventTable(encodeEvents(trace));

/** A client asks a server, which answers. */
const exchange = traceOf(
  [0, 'ann', 'boot', -1, { reason: 'start' }],
  [10, 'ann', 'ask', 0, { what: 'line\nbreak' }],
  [10, 'ann', 'send', 1],
  [20, 'server', 'deliver', 2],
  [20, 'server', 'work', 3],
  [21, 'server', 'more', 3],
  [21, 'server', 'send', 4],
  [30, 'ann', 'deliver', 6],
  [30, 'ann', 'done', 7],
);

test('a table has the events that it was made of', () => {
  const table = tableOf(exchange);
  expect(table.length).toBe(9);
  expect(table.get(1)).toEqual({ index: 1, at: 10, host: 'ann', incarnation: 1, cause: 0, type: 'ask', words: expect.any(String) });
  expect(table.fieldsOf(1)).toEqual({ what: 'line\nbreak' });
  expect(exchange.map(({ index }) => table.get(index)?.cause)).toEqual(exchange.map(({ cause }) => cause));
  expect(table.get(9)).toBeUndefined();
  expect(tableOf([]).length).toBe(0);
});

test('a table finds the event nearest to a moment', () => {
  const table = tableOf(exchange);
  expect([-5, 14, 16, 29, 99].map((micros) => table.get(table.nearest(micros))?.at)).toEqual([0, 10, 20, 30, 30]);
});

test('causes and effects leave out packets', () => {
  const table = tableOf(exchange);
  const [ask, done] = [table.get(1), table.get(8)];
  if (ask === undefined || done === undefined) throw new Error('the table lacks events');
  expect(causesOf(table, done, 9).map(({ type }) => type)).toEqual(['work', 'ask', 'boot']);
  expect(causesOf(table, done, 1).map(({ type }) => type)).toEqual(['work']);
  expect(effectsOf(table, ask, 9).map(({ type }) => type)).toEqual(['work', 'more']);
});

test('a message has one arrow, to the first event that is shown after its arrival', () => {
  const table = tableOf(exchange);
  const arrows = (...indices: readonly number[]) =>
    arrowsBetween(table, table.all(indices)).map(({ from, to }) => `${from.type} to ${to.type}`);
  expect(arrows(1, 4, 5, 8)).toEqual(['ask to work', 'work to done']);
  expect(arrows(1, 5)).toEqual(['ask to more']);
  expect(arrows(4, 5)).toEqual([]);
});
