/**
 * Adds programs to the coverage of Vitest. Its providers measure a file as Vite has transformed it, and know nothing of the loader's scripts. So
 * our counts are laid over Vite's code, through both source maps, and sent along with the worker's own results.
 */
import { readFile } from 'node:fs/promises';
import type { Profiler } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { compileFunction } from 'node:vm';
import { originalPositionFor, type SourceMapInput, TraceMap } from '@jridgewell/trace-mapping';
import { library } from '../../src/node/loader/libraries.js';
import { counterOf, countsOf, type FileCounts, loadedScript, pointsOf, positionOf, startCounting, takeCounts } from './counts.js';

/** The parts of the state of a Vitest worker that are used. */
export interface CoveredWorker {
  readonly config: { readonly coverage: { readonly enabled?: boolean; readonly provider?: string } };
  readonly environment: { readonly name: string; readonly viteEnvironment?: string };
  rpc: {
    fetch(url: string, importer: undefined, environment: string, options: object): Promise<{ code?: string; tmp?: string }>;
    onAfterSuiteRun(result: { coverage: { result: Profiler.ScriptCoverage[] } }): unknown;
  };
}

interface Range {
  readonly start: { readonly line?: number; readonly column?: number };
}

/** What the instrumented code of a file counts in. */
interface IstanbulFile {
  readonly statementMap: Readonly<Record<string, Range>>;
  readonly fnMap: Readonly<Record<string, { readonly decl: Range; readonly loc: Range }>>;
  readonly branchMap: Readonly<Record<string, { readonly loc: Range; readonly type: string; readonly locations: readonly Range[] }>>;
  readonly s: Record<string, number>;
  readonly f: Record<string, number>;
  readonly b: Record<string, number[]>;
  readonly inputSourceMap: SourceMapInput;
}

/** Under another address than the file's, Vitest adds these counts to those of tests that import the file. */
const QUERY = '?kelpie-dst';

/** Vite's code of each file. Empty for one that Vitest does not transform. */
const transformed = new Map<string, string>();

async function transform(worker: CoveredWorker, id: string): Promise<void> {
  if (transformed.has(id)) return;
  const { name, viteEnvironment = name } = worker.environment;
  const { code, tmp } = await worker.rpc.fetch(id, undefined, viteEnvironment, {}).catch(() => ({ code: '', tmp: undefined }));
  transformed.set(id, code ?? (tmp === undefined ? '' : await readFile(tmp, 'utf8')));
}

function asV8Script(file: string, counts: FileCounts): Profiler.ScriptCoverage[] {
  const code = transformed.get(file + QUERY) ?? '';
  const counter = counterOf(counts);
  // Vite puts code without a source before a call of an import. It belongs to what follows.
  const points = pointsOf(file, code).map(({ offset, position }) => ({
    offset: code.startsWith('(0,', offset - 3) ? offset - 3 : offset,
    count: counter(position),
  }));
  // The start of an arrow function may have no source. It counts as its body does.
  const { parseSync, Visitor } = library('oxc-parser');
  const starts: typeof points = [];
  new Visitor({
    ArrowFunctionExpression: ({ start, body }) =>
      void starts.push({ offset: start, count: points.find(({ offset }) => offset >= body.start)?.count ?? 0 }),
  }).visit(parseSync(file, code, { lang: 'js' }).program);
  points.push(...starts);
  points.sort((a, b) => a.offset - b.offset);
  const ranges = points
    .map(({ offset, count }, at) => ({ startOffset: offset, endOffset: points[at + 1]?.offset ?? code.length, count }))
    .filter(({ startOffset, endOffset }) => startOffset < endOffset);
  if (ranges.length === 0) return [];
  const whole = { startOffset: 0, endOffset: code.length + 1, count: 0 };
  return [
    {
      scriptId: '0',
      url: pathToFileURL(file).href + QUERY,
      functions: [{ functionName: '', isBlockCoverage: true, ranges: [whole, ...ranges] }],
    },
  ];
}

let isHooked = false;

/** The provider `v8` takes all counts of the thread when the test file ends. */
function translateForV8(worker: CoveredWorker): void {
  if (isHooked) return;
  isHooked = true;
  const { rpc } = worker;
  const onAfterSuiteRun: CoveredWorker['rpc']['onAfterSuiteRun'] = (suite) => {
    const { result } = suite.coverage;
    const programs = [...countsOf(result)].flatMap(([file, counts]) => asV8Script(file, counts));
    return rpc.onAfterSuiteRun({
      ...suite,
      coverage: { result: [...result.filter((one) => loadedScript(one) === undefined), ...programs] },
    });
  };
  worker.rpc = new Proxy(rpc, {
    get: (target, key) => (key === 'onAfterSuiteRun' ? onAfterSuiteRun : (Reflect.get(target, key) as unknown)),
  });
}

const isSame = (a: Range['start'], b: Range['start']): boolean => a.line === b.line && a.column === b.column;

/** Instrumented code has a function that registers its counters and returns them. */
function addForIstanbul(file: string, counts: FileCounts): void {
  const code = transformed.get(file) ?? '';
  const { body } = library('oxc-parser').parseSync(file, code, { lang: 'js' }).program;
  const found = body.find((node) => node.type === 'FunctionDeclaration' && node.id?.name.startsWith('cov_') === true);
  if (found?.type !== 'FunctionDeclaration') return;
  const counters = compileFunction(`${code.slice(found.start, found.end)}; return ${found.id?.name}()`)() as IstanbulFile;
  const map = new TraceMap(counters.inputSourceMap);
  const counter = counterOf(counts);
  const countOf = ({ start: { line = 1, column = 0 } }: Range): number => {
    const original = originalPositionFor(map, { line, column });
    return original.line === null ? 0 : counter(positionOf(original.line, original.column));
  };
  const [statements, functions] = [Object.values(counters.statementMap), Object.values(counters.fnMap)];
  for (const [key, { start }] of Object.entries(counters.statementMap)) {
    // The statement that makes a function runs even if the function does not.
    const at = functions.some(({ decl }) => isSame(decl.start, start))
      ? { ...start, column: Math.max(0, (start.column ?? 0) - ' = '.length - 1) }
      : start;
    counters.s[key] = (counters.s[key] ?? 0) + countOf({ start: at });
  }
  for (const [key, { loc }] of Object.entries(counters.fnMap)) counters.f[key] = (counters.f[key] ?? 0) + countOf(loc);
  for (const [key, { loc, type, locations }] of Object.entries(counters.branchMap)) {
    const outcomes = locations.map(countOf);
    if (type === 'if') {
      // Istanbul gives the whole statement as the place of the first outcome, and none for a missing `else`.
      const otherwise = locations[1]?.start.line === undefined ? undefined : outcomes[1];
      const first = statements[statements.findIndex(({ start }) => isSame(start, loc.start)) + 1];
      const taken = otherwise === undefined ? countOf(first ?? loc) : Math.max(0, countOf(loc) - otherwise);
      outcomes.splice(0, 2, taken, otherwise ?? Math.max(0, countOf(loc) - taken));
    }
    counters.b[key] = outcomes.map((count, at) => (counters.b[key]?.[at] ?? 0) + count);
  }
}

/** Call it before programs are loaded. Returns the function that is called with the files that they have loaded, after their runs. */
export async function coverPrograms(worker: CoveredWorker): Promise<(files: readonly string[]) => Promise<void>> {
  if (worker.config.coverage.provider === 'v8') {
    translateForV8(worker);
    return async (files) => void (await Promise.all(files.map((file) => transform(worker, file + QUERY))));
  }
  await startCounting();
  return async () => {
    for (const [file, counts] of await takeCounts()) {
      await transform(worker, file);
      addForIstanbul(file, counts);
    }
  };
}
