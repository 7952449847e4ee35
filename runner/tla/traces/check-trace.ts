/**
 * Checks the recorded instances of a run as trace modules, with one engine or both, and finds the first observation that a spec does not
 * allow.
 */
import { Tracker } from '../conformance/tracker.js';
import { embeddedChecker } from '../model-checkers/embedded.js';
import type { EngineChoice } from '../model-checkers/check-all.js';
import { cachedGraph } from '../model-checkers/graph-cache.js';
import { ModelCheckError } from '../model-checkers/model-check-error.js';
import type { CheckOptions, ModelChecker } from '../model-checkers/model-checker.js';
import { findTlc, tlcChecker } from '../model-checkers/tlc.js';
import { type Followed, follow } from './follow.js';
import { StateFormulas } from './state-formula.js';
import { TRACE_INCOMPLETE, type TracedInstance, type TraceModule, traceModule } from './trace-module.js';
import type { ModuleInstances, RecordedInstance, Rejection, TraceRow, TraceVerdict } from './trace.js';
import type { Model } from '../../../src/core/tla.js';

export interface CheckTraceOptions {
  readonly signal?: AbortSignal;
  /** Called for each row, in order. */
  readonly onRow?: (row: TraceRow) => void;
  /** Called with each trace module before it is checked. */
  readonly onModule?: ((model: Model) => Promise<void>) | undefined;
}

/** Observations in one trace module, so that users can read it. A longer instance still gets only one module. */
const OBSERVATIONS_PER_MODULE = 1_000;

/** Rejects with ModelCheckError when an engine is not installed or gives no verdict. */
export async function checkTrace(
  modules: readonly ModuleInstances[],
  engine: EngineChoice,
  options: CheckTraceOptions = {},
): Promise<TraceVerdict> {
  const checkers: ModelChecker[] = [];
  if (engine !== 'tlc') checkers.push(embeddedChecker);
  if (engine !== 'embedded') checkers.push(tlcChecker(await findTlc()));
  const { signal, onRow, onModule } = options;
  const checking = { traceless: true, ...(signal === undefined ? {} : { signal }) };
  const rows: TraceRow[] = [];
  const rejections: Rejection[] = [];
  const disagreements: string[] = [];
  for (const one of modules) {
    const { spec } = one;
    const graph = await cachedGraph(spec.good.model, signal === undefined ? {} : { signal });
    const traced = traceModulesOf(one, new Tracker(graph, one.mapping), one.mapping.invariants ?? spec.good.parsed.invariants);
    rejections.push(...traced.rejections);
    for (const module of traced.modules) {
      const { model, expected, instances, observations } = module;
      await onModule?.(model);
      for (const checker of checkers) {
        const found = await verdictOf(checker, module, checking);
        const row: TraceRow = { module: model.module, engine: checker.name, instances, observations, ...found };
        rows.push(row);
        onRow?.(row);
        if (row.verdict !== 'undecided' && (row.verdict === 'rejected') !== (expected === 'rejected')) {
          disagreements.push(
            `${model.module}: the engine ${checker.name} gives the verdict '${row.verdict}', and the state graph of ${spec.module} gives '${expected}'`,
          );
        }
      }
    }
  }
  return { rows, rejections, disagreements };
}

/** A trace module, and what a model checker must say about it. */
export interface TracedModule {
  readonly model: TraceModule;
  readonly group: readonly TracedInstance[];
  /** Writes a module like this one for other instances. */
  write(group: readonly TracedInstance[]): TraceModule;
  readonly expected: 'matched' | 'rejected';
  readonly instances: number;
  readonly observations: number;
}

/** Writes the instances of one spec as trace modules that also evaluate these invariants, and finds those that the spec does not allow. */
export function traceModulesOf(
  { spec, mapping, instances }: ModuleInstances,
  tracker: Tracker,
  invariants: readonly string[] = [],
): { readonly modules: readonly TracedModule[]; readonly rejections: readonly Rejection[] } {
  const { graph } = tracker;
  const formulas = new StateFormulas(graph);
  const followed = instances.map((instance) => ({ instance, followed: follow(instance, tracker) }));
  const rejections = followed.flatMap(({ instance, followed: one }) =>
    one.kind === 'stopped' ? [{ module: spec.module, instance: instance.name, observations: instance.seen.length, stop: one.stop }] : [],
  );
  const modules = grouped(followed).map((group, at): TracedModule => {
    const isRejected = group.some(({ execution }) => execution === undefined);
    // The search for an execution of a rejected instance must prove that the steps alone allow none.
    const options = { good: spec.good, graph, formulas, mapping, invariants: isRejected ? [] : invariants };
    const write = (some: readonly TracedInstance[]): TraceModule => traceModule(some, { ...options, suffix: String(at + 1) });
    return {
      model: write(group),
      group,
      write,
      expected: isRejected ? 'rejected' : 'matched',
      instances: group.length,
      observations: group.reduce((sum, { instance }) => sum + instance.seen.length, 0),
    };
  });
  return { modules, rejections };
}

type Found = Pick<TraceRow, 'verdict' | 'violation' | 'distinctStates' | 'seconds'>;

async function verdictOf(checker: ModelChecker, module: TracedModule, options: CheckOptions): Promise<Found> {
  const begun = performance.now();
  const seconds = (): number => (performance.now() - begun) / 1_000;
  try {
    return { ...(await checked(checker, module, options)), seconds: seconds() };
  } catch (error) {
    const isBound = error instanceof ModelCheckError && error.code.endsWith('-bound');
    // Only the search for an execution may reach a bound; following a known one may not.
    if (!isBound || module.expected === 'matched') throw error;
    return { verdict: 'undecided', distinctStates: 0, seconds: seconds() };
  }
}

/** The known execution guesses what no event shows. So a violation counts only if no other execution of that instance avoids it. */
async function checked(checker: ModelChecker, module: TracedModule, options: CheckOptions): Promise<Omit<Found, 'seconds'>> {
  const { model, group } = module;
  const { invariant, depth, distinctStates } = await checker.check(model, options);
  if (invariant === TRACE_INCOMPLETE) return { verdict: 'matched', distinctStates };
  if (invariant === undefined) return { verdict: 'rejected', distinctStates };
  const place = model.places[depth - 1];
  const instance = group[place?.instance ?? -1]?.instance;
  const seen = instance?.seen[place?.observation ?? -1];
  if (place === undefined || instance === undefined || seen === undefined)
    throw new ModelCheckError('engine-failed', `the engine ${checker.name} reports ${invariant} after the end of ${model.module}`);
  const avoiding = await checker.check(module.write([{ instance, execution: undefined }]), options);
  if (avoiding.invariant !== TRACE_INCOMPLETE) {
    const violation = { invariant, instance: instance.name, observation: seen.observation.key, event: seen.event.index };
    return { verdict: 'violated', violation, distinctStates };
  }
  const rest = group.slice(place.instance + 1);
  return rest.length === 0
    ? { verdict: 'matched', distinctStates }
    : checked(checker, { ...module, group: rest, model: module.write(rest) }, options);
}

/**
 * Divides instances into groups of limited length. A rejected instance gets its own group, so that the others are still checked. It ends
 * with the observation that is not allowed, because longer searches take more time.
 */
function grouped(
  instances: readonly { readonly instance: RecordedInstance; readonly followed: Followed }[],
): readonly (readonly TracedInstance[])[] {
  const groups: TracedInstance[][] = [];
  let open: TracedInstance[] | undefined;
  let length = 0;
  for (const { instance, followed } of instances) {
    if (instance.seen.length === 0) continue;
    if (followed.kind === 'stopped') {
      groups.push([{ instance: { ...instance, seen: instance.seen.slice(0, followed.stop.matched + 1) }, execution: undefined }]);
      continue;
    }
    if (open === undefined || length + instance.seen.length > OBSERVATIONS_PER_MODULE) {
      open = [];
      groups.push(open);
      length = 0;
    }
    open.push({ instance, execution: followed.execution });
    length += instance.seen.length;
  }
  return groups;
}
