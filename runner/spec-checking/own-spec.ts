/** Checks the runs of a user's scenario against a spec of their own, and exports the runs as TLA+ modules. */
import type { Instances, Mapping } from '../../src/core/mapping.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { Conformance } from './conformance/conformance.js';
import { Tracker } from './conformance/tracker.js';
import { cachedGraph } from './model-checkers/graph-cache.js';
import { ModelCheckError } from './model-checkers/model-check-error.js';
import { readModel, specOf } from './model-checkers/model-file.js';
import { parseConfig } from './model-checkers/tla-config.js';
import { traceModulesOf } from './traces/check-trace.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import { checkOptions, type OptionNames, wrongField } from '../../src/core/options.js';
import type { RunConformance } from '../../src/sim/simulate-options.js';
import type { Model } from '../../src/core/tla.js';
import { withEmptyRunCheck } from './conformance/empty-runs.js';

/** Translates the events of a run into steps of a module. `Body` is the type of the events that it reads. */
export interface SpecMapping<Body extends ProgramEvent = ProgramEvent> {
  /** Actions without an event. They may happen between two events. All other actions must be observed whenever they happen. */
  readonly hidden?: readonly string[];
  /** The types of events that the mapping receives. All if absent. */
  readonly eventTypes?: readonly Body['type'][];
  /** Starts the mapping of one run. */
  start(instances: Instances): { observe(event: TraceEvent<Body>): void };
}

export interface SpecOptions<Body extends ProgramEvent = ProgramEvent> {
  /** Path of the module: `./Lock.tla`. */
  readonly module: string;
  /** Path of its configuration; by default the `.cfg` file with the name of the module. */
  readonly config?: string;
  readonly mapping: SpecMapping<Body>;
  /** Lets a run pass in which the mapping observes no step, for scenarios in which faults can prevent all of them. */
  readonly allowEmptyRuns?: boolean;
}

const SPEC_OPTIONS: OptionNames<SpecOptions> = { module: true, config: true, mapping: true, allowEmptyRuns: true };
const MAPPING_FIELDS: OptionNames<SpecMapping> = { hidden: true, eventTypes: true, start: true };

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

/**
 * Reads a spec and explores its states, which are kept in the cache of the user. Invariants are not checked: `spec check` does that. Model
 * values become strings, so `Grant(c1)` is `{ action: 'Grant', args: ['c1'] }`. Rejects with UsageError when a file is missing, when the
 * spec cannot be explored, and when the mapping hides an action that it does not have.
 * @example
 * const spec = await loadSpec({ module: './Lock.tla', mapping });
 */
export async function loadSpec<Body extends ProgramEvent = ProgramEvent>(options: SpecOptions<Body>): Promise<LoadedSpec> {
  const complete = mappingOf('loadSpec', options);
  const spec = specOf(complete.model);
  const { module } = spec;
  const tracker = await cachedGraph(spec.good.model)
    .then((graph) => new Tracker(graph, complete))
    .catch((error: unknown) => {
      if (error instanceof ModelCheckError || error instanceof RangeError) throw new UsageError(error.message);
      throw error;
    });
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

/** Reads the files of a spec. Throws UsageError when one is missing, or for an unknown option. @param caller names the options in errors. */
export function mappingOf<Body extends ProgramEvent>(caller: string, options: SpecOptions<Body>): Mapping & { readonly model: Model } {
  checkOptions(caller, options, SPEC_OPTIONS);
  const { module: path, config, mapping, allowEmptyRuns = false } = options;
  const wrong = wrongField(`the mapping of ${caller}`, mapping, MAPPING_FIELDS);
  if (wrong !== undefined) throw new UsageError(wrong);
  const model = withStrings(readModel(path, config));
  return { module: model.module, hidden: [], ...(mapping as SpecMapping), model, mustObserve: !allowEmptyRuns };
}

/** The model with strings for model values, because states and arguments are plain JSON, and without invariants, which could end the search. */
function withStrings(model: Model): Model {
  const { specification, init, next, constants, onlyTlc } = parseConfig(model.config, model.configName);
  const quoted = constants.map((line) => {
    const [name = '', value] = line.split(/=(.*)/s);
    return value === undefined
      ? line
      : `${name}=${value.replaceAll(/"[^"]*"|\b(?!TRUE\b|FALSE\b)[A-Za-z_]\w*/g, (one) => (one.startsWith('"') ? one : `"${one}"`))}`;
  });
  const config = [
    ...(specification === undefined ? [`INIT ${init ?? 'Init'}`, `NEXT ${next ?? 'Next'}`] : [`SPECIFICATION ${specification}`]),
    ...(quoted.length === 0 ? [] : ['CONSTANTS', ...quoted.map((line) => `    ${line}`)]),
    'CHECK_DEADLOCK FALSE',
    ...onlyTlc,
    '',
  ].join('\n');
  return { ...model, config };
}
