/**
 * Case files and node configurations after one random edit each. Every file is either refused with its name and the field, or it does what it
 * says, within bounds on memory and time.
 */
// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { ConfigError, readNodeConfig } from '../../src/real/node-config.js';
import { UsageError } from '../../src/core/usage-error.js';
import { built, builtIn } from '../fixtures/built.js';
import type { CasePool } from '../runs/case-pool.js';
import { readSavedCase } from './saved-case.js';

const EDITS = 250;
const HEAP_MB_MAX = 256;
const HANG_MS_MAX = 5_000;
/** A message may name one item of a field. */
const NAMES_IN_MESSAGES: Record<string, RegExp> = { faults: /\bfault/, knobs: /knob/, choices: /choices|buggify point/ };

type Json = null | boolean | number | string | Json[] | { [name: string]: Json };
type Path = readonly (string | number)[];

const stored = join(import.meta.dirname, '..', 'stored', 'fixtures', 'samples', '0fd875a', 'cases');
const caseFile = JSON.parse(readFileSync(join(stored, 'wal-no-fsync.json'), 'utf8')) as Json;

const nodeConfig: Json = {
  node: 'n1',
  listen: { host: '127.0.0.1', port: 7101 },
  peers: { n2: { host: '127.0.0.1', port: 7102 } },
  dataDirectory: 'n1',
  database: { kind: 'embedded', directory: 'store', bytesMax: 1_000_000 },
  services: { model: { baseUrl: 'http://127.0.0.1:8080/model', headers: { accept: 'text/plain' } } },
  kelpie: { leaseMicros: 1_500_000, placement: 'round-robin' },
  agents: { peerMicros: 1_000_000 },
  log: { level: 'info' },
  stopMicrosMax: 60_000_000,
};

/** Paths of all fields and items. */
function pathsIn(value: Json, path: Path = []): readonly Path[] {
  if (typeof value !== 'object' || value === null) return [path];
  const inner = Object.entries(value).flatMap(([name, field]) => pathsIn(field, [...path, name]));
  return path.length === 0 ? inner : [path, ...inner];
}

/** The document with one field changed, removed or repeated. */
function editOf(document: Json, within: Path): fc.Arbitrary<{ readonly edited: Json; readonly path: string }> {
  const paths = pathsIn(document).filter((path) => within.every((name, at) => path[at] === name));
  const value = fc.oneof(
    fc.constantFrom<Json>(-1, 0, 1, 2, 1_000, 1e9, 1e15, 2 ** 53, 0.5, '', 'n1', 'n9', 'x'.repeat(1_000), null, true, [], {}),
    fc.jsonValue({ maxDepth: 2 }) as fc.Arbitrary<Json>,
  );
  return fc
    .record({ path: fc.constantFrom(...paths), how: fc.constantFrom('change', 'change', 'remove', 'repeat'), value })
    .map(({ path, how, value }) => {
      const edited = structuredClone(document);
      const name = path.at(-1) ?? '';
      const parent = path.slice(0, -1).reduce<Json>((at, one) => (at as Record<string, Json>)[one] ?? null, edited) as Record<string, Json>;
      if (how === 'change') parent[name] = value;
      else if (how === 'remove') delete parent[name];
      else if (Array.isArray(parent)) parent.push(structuredClone(parent[Number(name)] ?? null));
      else parent[`${name}s`] = structuredClone(parent[name] ?? null);
      return { edited, path: path.join('.') };
    });
}

let folder: string;
let pool: CasePool;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kelpie-dst-edited-'));
  const { CasePool: Pool } = (await import(built('runner/runs/case-pool.js'))) as { readonly CasePool: typeof CasePool };
  pool = new Pool({ ...builtIn, workers: 1, heapMbMax: HEAP_MB_MAX, hangTimeoutMs: HANG_MS_MAX });
});
afterAll(async () => {
  await pool.end();
  rmSync(folder, { recursive: true });
});

test('an edited case is refused with file and field, or runs', async () => {
  const file = join(folder, 'case.json');
  let refused = 0;
  const property = fc.asyncProperty(editOf(caseFile, ['case']), async ({ edited, path }) => {
    writeFileSync(file, JSON.stringify(edited));
    try {
      const saved = await readSavedCase(file);
      // A limit that is too low for the run ends it with the verdict `hang`, as the case asks.
      const right = path.startsWith('case.limits') ? /^(?!crash)/ : /^(?!crash|hang)/;
      expect((await pool.judge(saved.file.case)).verdict).toMatch(right);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      refused++;
      expect(error.message).toContain(`'${file}'`);
      const [, field = 'case'] = path.split('.');
      expect(error.message.replaceAll(file, ''), path).toMatch(NAMES_IN_MESSAGES[field] ?? field);
    }
  });
  await fc.assert(property, { numRuns: EDITS, seed: 1, endOnFailure: true });
  expect(refused).toBeGreaterThan(EDITS / 4);
  expect(refused).toBeLessThan(EDITS);
});

test('an edited configuration is refused with file and field, or read', async () => {
  const file = join(folder, 'node.json');
  let refused = 0;
  const property = fc.asyncProperty(editOf(nodeConfig, []), async ({ edited, path }) => {
    writeFileSync(file, JSON.stringify(edited));
    try {
      const config = await readNodeConfig(file);
      expect(config.listen.port).toBeGreaterThanOrEqual(0);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      refused++;
      const [field = ''] = path.split('.');
      expect(error.message).toContain(file);
      expect(error.message).toContain(field);
    }
  });
  await fc.assert(property, { numRuns: EDITS, seed: 1, endOnFailure: true });
  expect(refused).toBeGreaterThan(EDITS / 4);
  expect(refused).toBeLessThan(EDITS);
});
