/** Finds the state of the spec at a violation, so that the report can show it beside the events of the program. */
import type { SpecState } from '../../reports/reporter.js';
import type { Run, Violation } from '../../src/core/run.js';
import type { TraceEvent } from '../../src/core/trace.js';
import { summaryOf } from './conformance/state-summary.js';
import { trackerOf, whyNoGraph } from './conformance/trackers.js';
import { follow } from './traces/follow.js';
import { InstanceRecorder } from './traces/instance-recorder.js';
import type { RecordedInstance } from './traces/trace.js';
import type { Catalogue } from '../../src/core/catalogue.js';

/**
 * The state for the first violated invariant that belongs to a spec. It is the state of the instance (an actor, a log, a migration) that
 * broke. Empty when there is none, and when the run was not recorded.
 */
export async function specStateOf(
  { run, trace }: { readonly run: Run; readonly trace: readonly TraceEvent[] },
  { mappings = [], specified }: Pick<Catalogue, 'mappings' | 'specified'>,
): Promise<{ readonly specState?: SpecState }> {
  const violation = run.violations.find(({ spec }) => spec !== undefined);
  const [module = ''] = violation?.spec?.split('!') ?? [];
  const mapping = (specified?.get(run.scenario) ?? mappings).find((one) => one.module === module);
  if (violation === undefined || mapping === undefined || trace.length === 0) return {};
  // Such a violation names the state itself.
  const { tlc, evaluated } = run.spec[module] ?? {};
  if (violation.invariant === module && (evaluated ?? tlc)?.result === 'rejected') return {};
  if (mapping.written !== undefined && (await whyNoGraph(mapping)) !== '') return {};
  const recorder = new InstanceRecorder(mapping);
  for (const event of trace) {
    if (event.index > violation.event) break;
    recorder.observe(event);
  }
  const instance = latest(concerned(recorder.instances(), violation, trace));
  if (instance === undefined) return {};
  const tracker = await trackerOf(mapping);
  const { candidates, execution } = follow(instance, tracker);
  return {
    specState: {
      module,
      instance: instance.name,
      after: instance.seen[execution.length - 1]?.observation.key ?? null,
      states: candidates.states.length,
      variables: summaryOf(candidates.states, tracker.graph),
    },
  };
}

const actorOf = (event: TraceEvent | undefined): unknown => (event !== undefined && 'actor' in event.body ? event.body.actor : undefined);

/** The instances that observed the contradiction itself. Without any, those of its actor, or of its node where it has no actor. */
function concerned(
  instances: readonly RecordedInstance[],
  violation: Violation,
  trace: readonly TraceEvent[],
): readonly RecordedInstance[] {
  const at = (index: number): TraceEvent | undefined => trace[index - (trace[0]?.index ?? 0)];
  const having = (isOwn: (event: TraceEvent) => boolean) => instances.filter(({ seen }) => seen.some(({ event }) => isOwn(event)));
  const heads = [violation.event, ...(violation.witnesses ?? [])];
  const [direct] = heads.map((head) => having(({ index }) => index === head)).filter((some) => some.length > 0);
  if (direct !== undefined) return direct;
  // An answer to a client names no actor, but the steps that led to it do.
  let cause = heads.map(at).find((head) => actorOf(head) !== undefined) ?? at(violation.event);
  while (cause !== undefined && actorOf(cause) === undefined && cause.body.type !== 'op.invoke') cause = at(cause.cause);
  const actor = actorOf(cause);
  const isOfActors = actor !== undefined && having((event) => actorOf(event) !== undefined).length > 0;
  return isOfActors ? having((event) => actorOf(event) === actor) : having(({ node }) => violation.nodes.includes(node));
}

function latest(instances: readonly RecordedInstance[]): RecordedInstance | undefined {
  const lastOf = ({ seen }: RecordedInstance): number => seen.at(-1)?.event.index ?? -1;
  return instances.reduce<RecordedInstance | undefined>(
    (best, instance) => (best === undefined || lastOf(instance) > lastOf(best) ? instance : best),
    undefined,
  );
}
