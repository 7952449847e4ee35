/**
 * What `--tlc` reports about each spec of a recorded run. Most verdicts are those of `follow/`, where TLC has had the real values. For the other
 * specs, TLC replays the path that the run took through the state graph, and evaluates the invariants on the way.
 */
import type { SpecCrossCheck } from '../../../reports/cross-check.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { Run } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { ranked } from '../../../reports/overview/checks.js';
import { flagWords } from '../../../reports/shell-command.js';
import { mappingsOf, specsOfMappings } from '../../cases/spec-names.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import { findTlc, type TlcWish, tlcVersion } from '../model-checkers/tlc.js';
import { checkTrace } from '../traces/check-trace.js';
import { InstanceRecorder } from '../traces/instance-recorder.js';
import type { ModuleInstances } from '../traces/trace.js';
import { observationsIn } from '../conformance/empty-runs.js';
import { judged, withValues } from './judged.js';
import { onlyJudgedEvents } from '../traces/judged-events.js';

export interface RecordedRun {
  readonly run: Run;
  readonly trace: readonly TraceEvent[];
}

export class CrossChecker {
  /** Of TLC. */
  readonly version: string;
  readonly #catalogue: Catalogue;
  readonly #tlc: TlcWish;
  readonly #signal: AbortSignal;

  private constructor(version: string, catalogue: Catalogue, tlc: TlcWish, signal: AbortSignal) {
    this.version = version;
    this.#catalogue = catalogue;
    this.#tlc = tlc;
    this.#signal = signal;
  }

  /** Starts TLC once, before any run. Throws UsageError with the remedy if the scenarios have no spec, or Java or the jar is missing. */
  static async probe(
    catalogue: Catalogue,
    scenarios: readonly string[],
    jar: string | undefined,
    signal: AbortSignal,
  ): Promise<CrossChecker> {
    const tlc = jar === undefined ? {} : { jar };
    try {
      specsOfMappings(
        scenarios.flatMap((id) => mappingsOf(catalogue, id)),
        scenarios,
      );
      return new CrossChecker(await tlcVersion(await findTlc(tlc), { signal }), catalogue, tlc, signal);
    } catch (error) {
      if (error instanceof ModelCheckError || error instanceof UsageError) throw new UsageError(`--tlc: ${error.message}`);
      throw error;
    }
  }

  /** The flags with which a printed command uses the same TLC. */
  get flags(): readonly string[] {
    return ['--tlc', ...flagWords('tlc-jar', this.#tlc.jar)];
  }

  /** The specs of which a run had a step, in the order of reports. */
  modulesOf({ scenario, spec }: Run): readonly string[] {
    const modules = Object.keys(spec).filter((module) => observationsIn(spec[module]) + (spec[module]?.tlc?.actions ?? 0) > 0);
    return ranked(modules, mappingsOf(this.#catalogue, scenario));
  }

  /** Starts one process of TLC at a time. Rejects only when it is interrupted. */
  async check(recorded: RecordedRun, module: string): Promise<SpecCrossCheck> {
    const { run } = recorded;
    const followed = run.spec[module]?.tlc;
    if (followed !== undefined) return withValues(module, followed);
    try {
      const verdict = await checkTrace([this.#instancesOf(recorded, module)], 'tlc', { tlc: this.#tlc, signal: this.#signal });
      return judged(module, run, verdict);
    } catch (error) {
      this.#signal.throwIfAborted();
      const reason = error instanceof Error ? error.message : String(error);
      return { module, result: 'undecided', steps: run.spec[module]?.steps ?? 0, reason };
    }
  }

  #instancesOf({ run, trace }: RecordedRun, module: string): ModuleInstances {
    const mapping = mappingsOf(this.#catalogue, run.scenario).find((one) => one.module === module);
    const [spec] = mapping === undefined ? [] : specsOfMappings([mapping], [run.scenario]);
    if (mapping === undefined || spec === undefined) throw new RangeError(`the scenario ${run.scenario} has no spec ${module}`);
    const recorder = new InstanceRecorder(mapping);
    const scenario = this.#catalogue.scenarios.find(({ id }) => id === run.scenario);
    const observe = onlyJudgedEvents(scenario, (event) => recorder.observe(event));
    for (const event of trace) observe(event);
    return { spec, mapping, instances: recorder.instances() };
  }
}

/** Calls `work` for each item, with at most `limit` calls at a time. The results are in the order of the items. */
export async function inParallel<Item, Result>(
  items: readonly Item[],
  limit: number,
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  const queue = items.entries();
  const lane = async (): Promise<void> => {
    for (const [at, item] of queue) results[at] = await work(item);
  };
  // Waits for all lanes even if one rejects, so that each has ended its process and removed its files.
  const lanes = await Promise.allSettled(Array.from({ length: Math.min(limit, PROCESSES_MAX) }, lane));
  for (const ended of lanes) if (ended.status === 'rejected') throw ended.reason;
  return results;
}

/** Each process of TLC may take 2 GB. */
const PROCESSES_MAX = 4;
