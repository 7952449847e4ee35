/** Checks the runs of a user's scenario against a spec of their own, and exports the runs as TLA+ modules. */
import type { LoggedSpec, Mapping, SpecOptions } from '../../src/core/mapping.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import { UsageError } from '../../src/core/usage-error.js';
import { RunSpecs } from './run-specs.js';
import { requireTlc, type SpecWay, waysOf } from './spec-ways.js';
import { Tracker } from './conformance/tracker.js';
import { graphDigest } from './model-checkers/graph-cache.js';
import { specOf } from './model-checkers/model-file.js';
import { traceModulesOf } from './traces/check-trace.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import type { RunConformance } from '../../src/sim/simulate-options.js';
import type { Model } from '../../src/core/tla.js';
import { isSimulating, loading } from '../../src/sim/guard/gate.js';
import { loadedMappings, mappingOf } from './spec-mapping.js';

/** A run as a TLA+ module, which contains the spec. TLC violates its invariant `TraceIncomplete` if the spec allows the run. */
export interface ExportedTrace {
  /** `LockTrace1`: the name for both files, `.tla` and `.cfg`. */
  readonly name: string;
  readonly source: string;
  readonly config: string;
  /** Whether the spec allows it. */
  readonly isAllowed: boolean;
}

/** The check of one run. Pass it to `simulate` as `conformance`. */
export interface SpecRun extends RunConformance {
  /** The run so far, with all instances. Empty before the first observation. */
  traces(): readonly ExportedTrace[];
}

export interface LoadedSpec {
  readonly module: string;
  /** Number of reachable states. 0 for a spec that has no state graph, whose runs are checked after their end. */
  readonly states: number;
  /** Begins the check of a run. Each run needs its own. */
  run(): SpecRun;
}

/** By the digest of the model. Commands evaluate the module of a simulation again inside of each run, which cannot explore a spec. */
const loaded = new Map<string, LoadedSpec>();

/**
 * Reads a spec and explores its states, which are kept in the cache of the user. Invariants are not checked: `spec check` does that. Model
 * values become strings, so `Grant(c1)` is `{ action: 'Grant', args: ['c1'] }`. Rejects with UsageError when a file is missing, when the
 * spec needs TLC and that is missing, and when the mapping hides an action that it does not have. A `simulation()` takes the same options as `specs`.
 * @example
 * const spec = await loadSpec({ module: './Lock.tla', mapping });
 */
export async function loadSpec<Body extends ProgramEvent = ProgramEvent>(options: SpecOptions<Body> | LoggedSpec): Promise<LoadedSpec> {
  const complete = loading(() => mappingOf('loadSpec', options));
  const digest = loading(() => graphDigest(complete.model));
  const known = isSimulating() ? loaded.get(digest) : undefined;
  if (known !== undefined) return known;
  const ways = await waysOf([complete]);
  await requireTlc(ways);
  const spec = checkerOf(complete, ways);
  loaded.set(digest, spec);
  loadedMappings.set(spec, complete);
  return spec;
}

function checkerOf(complete: Mapping & { readonly model: Model }, ways: readonly SpecWay[]): LoadedSpec {
  const spec = specOf(complete.model);
  const { module } = spec;
  const tracker = ways[0]?.tracker instanceof Tracker ? ways[0].tracker : undefined;
  return {
    module,
    states: tracker?.graph.size ?? 0,
    run() {
      const { conformance } = new RunSpecs(ways, { isPartial: true });
      const recorder = new InstanceRecorder(complete);
      return {
        observe(event) {
          conformance.observe(event);
          recorder.observe(event);
        },
        violations: () => conformance.violations(),
        unexercised: () => conformance.unexercised?.() ?? [],
        report: () => conformance.report(),
        conclude: (run) => conformance.conclude?.(run) ?? Promise.resolve(run),
        traces() {
          if (tracker === undefined)
            throw new UsageError(`${module} has no state graph, which traces() needs; use 'spec trace --out' instead`);
          return traceModulesOf({ spec, mapping: complete, instances: recorder.instances() }, tracker).modules.map(
            ({ model, expected }) => ({
              name: model.module,
              source: model.source,
              config: model.config,
              isAllowed: expected === 'matched',
            }),
          );
        },
      };
    },
  };
}
