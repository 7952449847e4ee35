// @own-process It changes flags of V8, and must begin with those of a user's test runner.
import http from 'node:http';
import { expect, test } from 'vitest';
import { resultOf } from './fixtures/result-of.js';
import { expectRuns, suspendOptimising, tuneCompiler } from './wasm-flags.js';

const fetched = () =>
  resultOf(async (sim) => {
    await sim.host('server', () => void http.createServer((_request, response) => response.end('hello')).listen(80)).listening();
    return sim.host('client', async () => (await fetch('http://server')).text()).finished;
  });

test('WebAssembly that has run before the first PostgreSQL of a process still runs after it', async () => {
  expect(await fetched()).toBe('hello');
  expectRuns(1);
  tuneCompiler();
  const resume = suspendOptimising();
  expect(await fetched()).toBe('hello');
  resume();
  expect(await fetched()).toBe('hello');
});
