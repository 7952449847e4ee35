/** Checks the runs of a user's scenario against a spec of their own, and exports the runs as TLA+ modules. */
import type { Mapping, SpecOptions } from '../../src/core/mapping.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import { Conformance } from './conformance/conformance.js';
import { trackerOf } from './conformance/trackers.js';
import type { Tracker } from './conformance/tracker.js';
import { graphDigest } from './model-checkers/graph-cache.js';
import { specOf } from './model-checkers/model-file.js';
import { traceModulesOf } from './traces/check-trace.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import type { RunConformance } from '../../src/sim/simulate-options.js';
import type { Model } from '../../src/core/tla.js';
import { isSimulating, loading } from '../../src/sim/guard/gate.js';
import { withEmptyRunCheck } from './conformance/empty-runs.js';
import { loadedMappings, mappingOf } from './spec-mapping.js';
import { reportIgnored } from '../../src/core/ignored-input.js';
import { ignoredInSpec } from '../../src/simulation-api/given-specs.js';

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
  /** Number of reachable states. */
  readonly states: number;
  /** Begins the check of a run. Each run needs its own. */
  run(): SpecRun;
}

/** By the digest of the model. Commands evaluate the module of a simulation again inside of each run, which cannot explore a spec. */
const loaded = new Map<string, LoadedSpec>();

/**
 * Reads a spec and explores its states, which are kept in the cache of the user. Invariants are not checked: `spec check` does that. Model
 * values become strings, so `Grant(c1)` is `{ action: 'Grant', args: ['c1'] }`. Rejects with UsageError when a file is missing, when the
 * spec cannot be explored, and when the mapping hides an action that it does not have. A `simulation()` takes the same options as `specs`.
 * @example
 * const spec = await loadSpec({ module: './Lock.tla', mapping });
 */
export async function loadSpec<Body extends ProgramEvent = ProgramEvent>(options: SpecOptions<Body>): Promise<LoadedSpec> {
  const complete = loading(() => mappingOf('loadSpec', options));
  reportIgnored(ignoredInSpec('loadSpec', options));
  const digest = loading(() => graphDigest(complete.model));
  const known = isSimulating() ? loaded.get(digest) : undefined;
  if (known !== undefined) return known;
  const spec = checkerOf(complete, await trackerOf(complete));
  loaded.set(digest, spec);
  loadedMappings.set(spec, complete);
  return spec;
}

function checkerOf(complete: Mapping & { readonly model: Model }, tracker: Tracker): LoadedSpec {
  const spec = specOf(complete.model);
  const { module } = spec;
  return {
    module,
    states: tracker.graph.size,
    run() {
      const conformance = withEmptyRunCheck(new Conformance([tracker]), [complete]);
      const recorder = new InstanceRecorder(complete);
      return {
        observe(event) {
          conformance.observe(event);
          recorder.observe(event);
        },
        violations: () => conformance.violations(),
        unexercised: () => conformance.unexercised?.() ?? [],
        report: () => conformance.report(),
        traces: () =>
          traceModulesOf({ spec, mapping: complete, instances: recorder.instances() }, tracker).modules.map(({ model, expected }) => ({
            name: model.module,
            source: model.source,
            config: model.config,
            isAllowed: expected === 'matched',
          })),
      };
    },
  };
}
