import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { cachedGraph, graphDigest, graphFile, hasGraph, packagedGraphs } from './graph-cache.js';
import { encodeGraph } from './graph-file.js';
import type { ModelChecker } from './model-checker.js';
import { readSpecs } from './spec-catalogue.js';
import { StateGraph } from './state-graph.js';
import type { Model } from '../../../src/core/tla.js';

const model: Model = { module: 'M', source: 'module\ntext', configName: 'M.cfg', config: 'config text' };

const graph = StateGraph.build({
  module: 'M',
  states: [{ x: 0 }, { x: { $set: ['a'] } }],
  initial: [0],
  actions: [{ name: 'Up', args: ['n1'], label: 'Up("n1")' }],
  steps: [[0, 0, 1]],
});

let folder: string;
let explored = 0;
const checker: ModelChecker = {
  name: 'embedded',
  check: () => Promise.reject(new Error('a graph is asked for, not a check')),
  graph: () => {
    explored++;
    return Promise.resolve(graph);
  },
};

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-graphs-'));
});
afterAll(() => rmSync(folder, { recursive: true }));

test('a graph is explored once, and again when its file is damaged', async () => {
  const first = await cachedGraph(model, { folder, checker });
  const second = await cachedGraph(model, { folder, checker });
  expect(explored).toBe(1);
  expect(second.toStored()).toEqual(first.toStored());
  const [file = ''] = readdirSync(folder);
  const bytes = readFileSync(join(folder, file));
  bytes[bytes.length - 6] = (bytes[bytes.length - 6] ?? 0) ^ 1;
  writeFileSync(join(folder, file), bytes);
  expect((await cachedGraph(model, { folder, checker })).toStored()).toEqual(first.toStored());
  expect(explored).toBe(2);
});

test('the name of the file depends on the whole model', () => {
  const digests = [model, { ...model, source: 'other' }, { ...model, config: 'other' }, { ...model, module: 'N' }].map(graphDigest);
  expect(new Set(digests).size).toBe(4);
  expect(graphDigest({ ...model, configName: 'other.cfg' })).toBe(digests[0]);
});

test('without a writable directory, a graph is explored once in the process, for its threads too', async () => {
  const plain = join(folder, 'plain');
  writeFileSync(plain, '');
  const other = { ...model, module: 'N' };
  const unstored: string[] = [];
  const before = explored;
  const first = await cachedGraph(other, { folder: plain, checker, onUnstored: (where) => unstored.push(where) });
  expect(first.steps).toBe(1);
  expect(await hasGraph(other, { folder: plain })).toBe(true);
  expect((await cachedGraph(other, { folder: plain, checker })).toStored()).toEqual(first.toStored());
  expect(explored).toBe(before + 1);
  expect(unstored).toEqual([plain]);
  const thread = new Worker(
    `const { getEnvironmentData, parentPort } = require('node:worker_threads');
     parentPort.postMessage(getEnvironmentData('${graphFile(other)}').byteLength);`,
    { eval: true },
  );
  const [bytes] = (await once(thread, 'message')) as [number];
  expect(bytes).toBe(encodeGraph(first).length);
});

test('a packaged graph is used for its own model only, and a damaged one is explored', async () => {
  const packaged = mkdtempSync(join(folder, 'packaged-'));
  const empty = mkdtempSync(join(folder, 'empty-'));
  const options = { folder: empty, packaged, checker };
  const own = { ...model, module: 'P' };
  writeFileSync(join(packaged, graphFile(own)), encodeGraph(graph));
  const before = explored;
  expect((await cachedGraph(own, options)).toStored()).toEqual(graph.toStored());
  expect((await cachedGraph({ ...own, source: own.source.replaceAll('\n', '\r\n') }, options)).steps).toBe(1);
  expect(explored).toBe(before);
  await cachedGraph({ ...own, source: `${own.source}\n\\* changed` }, options);
  expect(explored).toBe(before + 1);
  writeFileSync(join(packaged, graphFile(own)), encodeGraph(graph).subarray(0, 50));
  expect(await hasGraph(own, options)).toBe(false);
  expect((await cachedGraph(own, options)).toStored()).toEqual(graph.toStored());
  expect(explored).toBe(before + 2);
});

test('every spec comes with its graph, and no other file does', () => {
  const expected = readSpecs().map(({ good }) => graphFile(good.model));
  expect(readdirSync(packagedGraphs()).sort(), 'run npm run generate -- graphs').toEqual(expected.sort());
});
