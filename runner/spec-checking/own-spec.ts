/** Checks the runs of a user's scenario against a spec of their own, and exports the runs as TLA+ modules. */
import type { Instances } from '../../src/core/mapping.js';
import type { ProgramEvent } from '../../src/core/ports.js';
import type { SpecReport, Violation } from '../../src/core/run.js';
import type { RunConformance } from '../../src/sim/simulate.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { Conformance } from './conformance/conformance.js';
import { Tracker } from './conformance/tracker.js';
import { cachedGraph } from './model-checkers/graph-cache.js';
import { ModelCheckError } from './model-checkers/model-check-error.js';
import type { Model } from './model-checkers/model-checker.js';
import { readModel, specOf } from './model-checkers/model-file.js';
import { parseConfig } from './model-checkers/tla-config.js';
import { traceModulesOf } from './traces/check-trace.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import { checkOptions, type OptionNames, wrongField } from '../../src/core/options.js';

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
 */
export async function loadSpec<Body extends ProgramEvent = ProgramEvent>(options: SpecOptions<Body>): Promise<LoadedSpec> {
  checkOptions('loadSpec', options, SPEC_OPTIONS);
  const { module: path, config, mapping, allowEmptyRuns = false } = options;
  const wrong = wrongField('the mapping of loadSpec', mapping, MAPPING_FIELDS);
  if (wrong !== undefined) throw new UsageError(wrong);
  const spec = specOf(withStrings(readModel(path, config)));
  const { module } = spec;
  const complete = { module, hidden: [], ...mapping } as ConstructorParameters<typeof Tracker>[1];
  const tracker = await cachedGraph(spec.good.model)
    .then((graph) => new Tracker(graph, complete))
    .catch((error: unknown) => {
      if (error instanceof ModelCheckError || error instanceof RangeError) throw new UsageError(error.message);
      throw error;
    });
  return {
    module,
    states: tracker.graph.size,
    run: () =>
      new OwnRun(new Conformance([tracker]), new InstanceRecorder(complete), allowEmptyRuns, (recorder) => {
        const instances = recorder.instances();
        return traceModulesOf({ spec, mapping: complete, instances }, tracker).modules.map(({ model, expected }) => ({
          name: model.module,
          source: model.source,
          config: model.config,
          isAllowed: expected === 'matched',
        }));
      }),
  };
}

class OwnRun implements SpecRun {
  readonly #conformance: Conformance;
  readonly #recorder: InstanceRecorder;
  readonly #mayBeEmpty: boolean;
  /** Those of the run, for the message about a mapping that observed nothing. */
  readonly #types = new Set<string>();
  #last: TraceEvent | undefined;
  readonly #exported: (recorder: InstanceRecorder) => readonly ExportedTrace[];

  constructor(
    conformance: Conformance,
    recorder: InstanceRecorder,
    mayBeEmpty: boolean,
    exported: (recorder: InstanceRecorder) => readonly ExportedTrace[],
  ) {
    this.#conformance = conformance;
    this.#recorder = recorder;
    this.#mayBeEmpty = mayBeEmpty;
    this.#exported = exported;
  }

  observe(event: TraceEvent): void {
    this.#types.add(event.body.type);
    this.#last = event;
    this.#conformance.observe(event);
    this.#recorder.observe(event);
  }

  violations(): readonly Violation[] {
    return this.#conformance.violations();
  }

  unexercised(): readonly Violation[] {
    const { module, eventTypes } = this.#recorder.mapping;
    if (this.#mayBeEmpty || (this.report()[module]?.steps ?? 0) > 0) return [];
    const hasNoEvent = eventTypes?.every((type) => !this.#types.has(type)) === true;
    const why = hasNoEvent
      ? `the run has no event of the types [${eventTypes.join(', ')}], only of ${[...this.#types].sort().join(', ')}; correct eventTypes`
      : 'it never called instances.see; correct the mapping';
    const statement = `A run takes at least one step of the spec ${module}.`;
    return [
      {
        invariant: module,
        statement,
        promise: statement,
        expected: `a step of ${module}`,
        seen: `the mapping observed nothing: ${why}, or set allowEmptyRuns if a run may have no step`,
        atMicros: this.#last?.at ?? 0,
        nodes: [],
        event: this.#last?.index ?? 0,
      },
    ];
  }

  report(): Readonly<Record<string, SpecReport>> {
    return this.#conformance.report();
  }

  traces(): readonly ExportedTrace[] {
    return this.#exported(this.#recorder);
  }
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
