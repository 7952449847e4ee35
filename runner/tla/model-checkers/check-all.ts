/** Checks the configurations of specs with one engine or both, and compares each verdict with the expected one. */
import { embeddedChecker } from './embedded.js';
import { type ErrorTrace, errorTraceOf } from './error-trace.js';
import { ModelCheckError, type ModelCheckErrorCode } from './model-check-error.js';
import { type Bounds, type CheckResult, DEFAULT_BOUNDS, type EngineName, type ModelChecker, type SearchProgress } from './model-checker.js';
import { readSpecs, type Spec, type SpecConfig } from './spec-catalogue.js';
import { findTlc, tlcChecker, type TlcWish } from './tlc.js';

export const ENGINES = ['embedded', 'tlc', 'both'] as const;
export type EngineChoice = (typeof ENGINES)[number];

/** One configuration, checked by one engine. */
export interface CheckRow {
  readonly module: string;
  readonly config: string;
  readonly engine: EngineName;
  readonly expected: 'holds' | 'violated';
  /** The invariant that the configuration must violate. */
  readonly expectedInvariant: string | null;
  /** `skipped`: only the other engine can check it. `error`: the check failed, see `note`. */
  readonly verdict: CheckResult['verdict'] | 'skipped' | 'error';
  /** Present with the verdict `error`. */
  readonly error?: ModelCheckErrorCode;
  readonly ok: boolean;
  /** The violated invariant. */
  readonly invariant: string | null;
  readonly distinctStates: number;
  readonly depth: number;
  readonly seconds: number;
  /** Why the row is not `ok`, or why it was skipped; otherwise empty. */
  readonly note: string;
  /** Null when nothing was violated. */
  readonly counterexample: ErrorTrace | null;
}

export interface CheckAllOptions {
  readonly tlc?: TlcWish;
  readonly bounds?: Bounds;
  readonly signal?: AbortSignal;
  /** Called for each row, in order. */
  readonly onRow?: (row: CheckRow) => void;
  readonly onProgress?: (config: string, progress: SearchProgress) => void;
  /** How many configurations are checked at once. */
  readonly parallel?: number;
}

/**
 * Checks every configuration of these specs. Rejects with a ModelCheckError when the machine lacks the jar or Java. An error in one
 * configuration is a row instead.
 */
export async function checkSpecs(
  specs: readonly Spec[],
  engine: EngineChoice,
  options: CheckAllOptions = {},
): Promise<readonly CheckRow[]> {
  const checkers: ModelChecker[] = [];
  if (engine !== 'tlc') checkers.push(embeddedChecker);
  if (engine !== 'embedded') checkers.push(tlcChecker(await findTlc(options.tlc)));
  const configs = specs.flatMap((spec) => [spec.good, ...spec.bugs, ...spec.liveness].map((config) => ({ spec, config })));
  const rows: CheckRow[] = [];
  const waiting = new Map<number, readonly CheckRow[]>();
  let reported = 0;
  let next = 0;
  const work = async (): Promise<void> => {
    for (let at = next++; at < configs.length; at = next++) {
      const job = configs[at];
      if (job === undefined) return;
      const results: CheckRow[] = [];
      for (const checker of checkers) results.push(await checkOne(checker, job.spec, job.config, options));
      waiting.set(at, compared(results));
      for (let ready = waiting.get(reported); ready !== undefined; ready = waiting.get(reported)) {
        waiting.delete(reported++);
        for (const row of ready) {
          rows.push(row);
          options.onRow?.(row);
        }
      }
    }
  };
  await Promise.all(Array.from({ length: options.parallel ?? 1 }, work));
  return rows;
}

/** The specs with these modules, folders or short names; all specs for an empty list. */
export function specsNamed(
  names: readonly string[],
  specs: readonly Spec[] = readSpecs(),
): { readonly specs: readonly Spec[]; readonly unknown: readonly string[] } {
  const matches = (spec: Spec, name: string): boolean => [spec.module, spec.folder, shortName(spec)].includes(name);
  return {
    specs: names.length === 0 ? specs : specs.filter((spec) => names.some((name) => matches(spec, name))),
    unknown: names.filter((name) => !specs.some((spec) => matches(spec, name))),
  };
}

/** The module without its prefix `Kelpie`. */
export const shortName = ({ module }: Spec): string => module.replace(/^Kelpie/, '');

/** Checks one configuration. Rejects with a ModelCheckError when the machine lacks something. */
export async function checkOne(checker: ModelChecker, spec: Spec, config: SpecConfig, options: CheckAllOptions): Promise<CheckRow> {
  const { expects } = config.parsed;
  const about = {
    module: spec.module,
    config: config.model.configName,
    engine: checker.name,
    expected: expects === undefined ? 'holds' : 'violated',
    expectedInvariant: expects ?? null,
  } as const;
  const none = { invariant: null, distinctStates: 0, depth: 0, seconds: 0, counterexample: null };
  const only = config.parsed.engine;
  if (only !== undefined && only !== checker.name)
    return { ...about, ...none, verdict: 'skipped', ok: true, note: `only ${only} can check it` };
  const begun = performance.now();
  try {
    const { bounds = DEFAULT_BOUNDS, signal } = options;
    const onProgress = (progress: SearchProgress): void => options.onProgress?.(about.config, progress);
    const result = await checker.check(config.model, { bounds, onProgress, ...(signal === undefined ? {} : { signal }) });
    const { verdict, invariant = null, distinctStates, depth, seconds } = result;
    const ok = verdict === about.expected && invariant === about.expectedInvariant;
    const counterexample = verdict === 'holds' ? null : errorTraceOf(result);
    return { ...about, verdict, ok, invariant, distinctStates, depth, seconds, note: ok ? '' : unexpected(about, result), counterexample };
  } catch (error) {
    if (!(error instanceof ModelCheckError) || error.environment) throw error;
    return {
      ...about,
      ...none,
      seconds: (performance.now() - begun) / 1_000,
      verdict: 'error',
      error: error.code,
      ok: false,
      note: error.message,
    };
  }
}

function unexpected(about: { readonly expected: string; readonly expectedInvariant: string | null }, result: CheckResult): string {
  if (about.expectedInvariant === null && result.verdict === 'liveness') return 'a temporal property does not hold';
  if (about.expectedInvariant === null && result.verdict === 'deadlock')
    return 'no step is possible in the last state; CHECK_DEADLOCK FALSE in the configuration allows that';
  const expected =
    about.expectedInvariant === null ? 'every invariant and property must hold' : `${about.expectedInvariant} must be violated`;
  const last = result.trace.at(-1)?.action?.label;
  const seen =
    result.verdict === 'holds'
      ? 'every invariant holds'
      : `${result.invariant ?? result.verdict} fails${last === undefined ? '' : ` after ${last}`}`;
  return `${expected}, but ${seen}`;
}

/** By the verdict. A path to a cycle need not be a shortest one. */
const COMPARED: Partial<Record<CheckRow['verdict'], readonly ('verdict' | 'invariant' | 'distinctStates' | 'depth')[]>> = {
  holds: ['verdict', 'distinctStates', 'depth'],
  liveness: ['verdict'],
};

/** Marks the rows of one configuration as not `ok` when two engines give different results. */
export function compared(rows: readonly CheckRow[]): readonly CheckRow[] {
  const [first, second] = rows;
  if (first === undefined || second === undefined || rows.some(({ verdict }) => verdict === 'skipped')) return rows;
  if (first.error === 'unsupported') return rows;
  const compare = COMPARED[first.verdict] ?? ['verdict', 'invariant', 'depth'];
  // TLC names a part of a property by its position.
  const isPosition = rows.some(({ invariant }) => invariant?.startsWith('line ') === true);
  const differing = compare.filter((key) => first[key] !== second[key] && !(key === 'invariant' && isPosition));
  if (differing.length === 0) return rows;
  const note = `the engines disagree: ${differing.map((key) => `${key} ${first[key]} (${first.engine}), ${second[key]} (${second.engine})`).join('; ')}`;
  return rows.map((row) => ({ ...row, ok: false, note: [row.note, note].filter((one) => one !== '').join('; ') }));
}
