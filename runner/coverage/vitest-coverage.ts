/**
 * Adds programs to the coverage of Vitest. Its providers measure a file as Vite has transformed it, and know nothing of the loader's scripts. So
 * our counts are laid over Vite's code, through both source maps, and sent along with the worker's own results.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { Profiler } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { library } from '../../src/node/loader/libraries.js';
import { counterOf, countsOf, type FileCounts, INLINE_MAP, loadedScript, pointsOf, startCounting, takeCounts } from './counts.js';
import { addToIstanbul } from './istanbul-counters.js';

/** A transformed module, or in `tmp` the path of a file with it. */
interface Fetched {
  readonly code?: string;
  readonly sourceMap?: string;
  readonly tmp?: string;
}

interface V8Coverage {
  readonly result: readonly Profiler.ScriptCoverage[];
}

/** The parts of the state of a Vitest worker that are used. */
export interface CoveredWorker {
  readonly config: { readonly coverage: { readonly enabled?: boolean; readonly provider?: string } };
  readonly environment: { readonly name: string; readonly viteEnvironment?: string };
  rpc: {
    fetch(url: string, importer: undefined, environment: string, options: object): Promise<Fetched>;
    /** Vitest 4 sends the results, and Vitest 5 the path of a file with them. */
    onAfterSuiteRun(result: { coverage: V8Coverage | string }): unknown;
  };
}

/** Under another address than the file's, Vitest adds these counts to those of tests that import the file. */
const QUERY = '?kelpie-dst';
/** Vitest 5 ends the file of a module with its source map as JSON. */
const SEPARATE_MAP = '\n//# vitestSourceMap=';

/** Vite's code of each file. Empty for one that Vitest does not transform. */
const transformed = new Map<string, string>();

async function transform(worker: CoveredWorker, id: string): Promise<void> {
  if (transformed.has(id)) return;
  const { name, viteEnvironment = name } = worker.environment;
  const fetched = await worker.rpc.fetch(id, undefined, viteEnvironment, {}).catch((): Fetched => ({}));
  const text = fetched.code ?? (fetched.tmp === undefined ? '' : await readFile(fetched.tmp, 'utf8'));
  const [code = '', map = fetched.sourceMap ?? ''] = text.split(SEPARATE_MAP);
  transformed.set(id, map === '' ? code : `${code}\n${INLINE_MAP}${Buffer.from(map).toString('base64')}`);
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
  // In Vitest 4.0 a range includes its end, which is the start of the next one. The shortest range holds, and functions are never joined.
  const firstCharacters = ranges.map((range) => [{ ...range, endOffset: range.startOffset + 1 }]);
  return [
    {
      scriptId: '0',
      url: pathToFileURL(file).href + QUERY,
      functions: [[whole, ...ranges], ...firstCharacters].map((own) => ({ functionName: '', isBlockCoverage: true, ranges: own })),
    },
  ];
}

function translated({ result }: V8Coverage): V8Coverage {
  const others = result.filter((script) => loadedScript(script) === undefined);
  const programs = [...countsOf(result)].flatMap(([file, counts]) => asV8Script(file, counts));
  return { result: [...others, ...programs] };
}

let isHooked = false;

/** The provider `v8` takes all counts of the thread when the test file ends. */
function translateForV8(worker: CoveredWorker): void {
  if (isHooked) return;
  isHooked = true;
  const { rpc } = worker;
  const onAfterSuiteRun: CoveredWorker['rpc']['onAfterSuiteRun'] = (suite) => {
    const { coverage } = suite;
    if (typeof coverage !== 'string') return rpc.onAfterSuiteRun({ ...suite, coverage: translated(coverage) });
    const written = JSON.parse(readFileSync(coverage, 'utf8')) as V8Coverage;
    writeFileSync(coverage, JSON.stringify(translated(written)));
    return rpc.onAfterSuiteRun(suite);
  };
  worker.rpc = new Proxy(rpc, {
    get: (target, key) => (key === 'onAfterSuiteRun' ? onAfterSuiteRun : (Reflect.get(target, key) as unknown)),
  });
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
      addToIstanbul(file, transformed.get(file) ?? '', counts);
    }
  };
}
