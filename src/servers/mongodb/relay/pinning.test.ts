import { describe, expect, test } from 'vitest';
import type { Command } from '../commands.js';
import { pinCommand } from './pinning.js';
import { IdSource, Pins } from './pins.js';

const NOW = new Date(5_000);

function pinned(command: object): { readonly command: Command; readonly caveats: readonly string[] } {
  const pins = new Pins({ wallMicros: 5_000_000, random: 7 }, new IdSource());
  return { command: pinCommand({ ...command, $db: 'app' }, pins), caveats: pins.caveats.map(({ id }) => id) };
}

const aggregation = (...pipeline: readonly object[]): object => ({ aggregate: 'a', pipeline });

describe("a user's data stays as it is", () => {
  const data = { note: '$$NOW', inner: { $rand: {}, $where: 'x', tailable: true } };
  test.each([
    { insert: 'a', documents: [{ _id: 1, ...data }] },
    { find: 'a', filter: { $or: [data] }, projection: { list: { $elemMatch: data } } },
    { update: 'a', updates: [{ q: data, u: { $set: data } }] },
    { findAndModify: 'a', query: data, update: data },
    aggregation({ $match: data }, { $set: { copy: { $literal: data } } }, { $lookup: { from: 'b', pipeline: [{ $match: data }] } }),
  ])('in %j', (command) => {
    expect(pinned(command)).toEqual({ command: { ...command, $db: 'app' }, caveats: [] });
  });
});

describe('the time is simulated', () => {
  test.each([
    (now: unknown) => ({ find: 'a', filter: { $and: [{ $expr: { $lt: ['$at', now] } }] }, let: { now } }),
    (now: unknown) => ({ delete: 'a', deletes: [{ q: { $expr: now } }] }),
    (now: unknown) => ({ update: 'a', updates: [{ q: {}, u: [{ $set: { at: now } }] }] }),
    (now: unknown) => aggregation({ $facet: { all: [{ $unionWith: { coll: 'b', pipeline: [{ $project: { at: now } }] } }] } }),
  ])('in command %#', (commandAt) => {
    expect(pinned(commandAt('$$NOW')).command).toEqual({ ...commandAt(NOW), $db: 'app' });
  });

  test('in $currentDate', () => {
    const { command } = pinned({ findAndModify: 'a', update: { $currentDate: { at: true }, $set: { n: 1 } } });
    expect(command['update']).toEqual({ $set: { n: 1, at: NOW } });
  });
});

test.each([
  [{ find: 'a', filter: { $expr: { $lt: [{ $rand: {} }, 0.5] } } }, '$rand'],
  [aggregation({ $match: { $sampleRate: 0.5 } }), '$sampleRate'],
  [{ find: 'a', tailable: true }, 'a tailable cursor'],
  [{ find: 'a', readConcern: { level: 'snapshot' } }, "'snapshot' outside of a transaction"],
  [{ create: 'a', timeseries: { timeField: 'at' } }, "time series or expiring collection 'a'"],
  [{ create: 'a', viewOn: 'b', pipeline: [{ $set: { at: '$$NOW' } }] }, 'a view or validator with $$NOW'],
  [{ bulkWrite: 1 }, 'call bulkWrite() on each collection'],
])('%j is refused', (command, name) => {
  expect(() => pinned(command)).toThrow(name);
});

test.each([
  [{ find: 'a', filter: { $where: 'true' } }, '$where'],
  [aggregation({ $merge: 'b' }), '$merge'],
  [{ serverStatus: 1 }, 'serverStatus'],
])('%j has a caveat', (command, name) => {
  expect(pinned(command).caveats).toEqual([`mongodb/not-pinned/${name}`]);
});
