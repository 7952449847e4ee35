/** A mapping that observes nothing allows every run, and a step for no spec is never judged. This fails such runs instead. */
import type { Mapping } from '../../../src/core/mapping.js';
import type { SpecReport, Violation } from '../../../src/core/run.js';
import type { TraceEvent } from '../../../src/core/trace.js';
import type { RunConformance } from '../../../src/sim/simulate-options.js';
import { specNamedBy } from '../logged-steps.js';

function unexercised({ module, eventTypes, readsLog }: Mapping, types: ReadonlySet<string>, last: TraceEvent | undefined): Violation {
  const why = readsLog
    ? `no event or printed line of JSON has the field action or state; log each step as in {"action":"Grant","args":["ann"]}`
    : eventTypes?.every((type) => !types.has(type)) === true
      ? `the run has no event of the types [${eventTypes.join(', ')}], only of ${[...types].sort().join(', ')}; correct eventTypes`
      : 'it never called instances.see; correct the mapping';
  const statement = `A run takes at least one step of the spec ${module}.`;
  return {
    invariant: module,
    statement,
    expected: `a step of ${module}`,
    seen: `the mapping observed nothing: ${why}, or set allowEmptyRuns if a run may have no step`,
    atMicros: last?.at ?? 0,
    nodes: [],
    event: last?.index ?? 0,
  };
}

function strayStep(module: string, modules: readonly string[], { at, index }: TraceEvent, spec: unknown): Violation {
  const statement = 'A logged step belongs to one of the specs of its run.';
  return {
    invariant: module,
    statement,
    expected: `a step of ${modules.join(' or ')}`,
    seen: `a step names the spec ${JSON.stringify(spec)}; correct the name, add that spec, or set allowEmptyRuns to leave such steps out`,
    atMicros: at,
    nodes: [],
    event: index,
  };
}

export const observationsIn = (report: SpecReport | undefined): number => (report?.steps ?? 0) + (report?.conditions ?? 0);

/**
 * The check of one run, which also reports each mapping with `mustObserve` that took no step, and the first logged step for an unknown spec.
 * @param isPartial the run may have further specs
 */
export function withEmptyRunCheck(conformance: RunConformance, mappings: readonly Mapping[], isPartial = false): RunConformance {
  const required = mappings.filter(({ mustObserve }) => mustObserve === true);
  if (required.length === 0) return conformance;
  const types = new Set<string>();
  const modules = mappings.map(({ module }) => module);
  const reader = isPartial ? undefined : required.find(({ readsLog }) => readsLog === true);
  let last: TraceEvent | undefined;
  let stray: Violation | undefined;
  return {
    observe(event) {
      types.add(event.body.type);
      last = event;
      if (reader !== undefined && stray === undefined) {
        const spec = specNamedBy(event);
        if (spec !== undefined && !modules.some((module) => module === spec)) stray = strayStep(reader.module, modules, event, spec);
      }
      conformance.observe(event);
    },
    violations: () => conformance.violations(),
    report: () => conformance.report(),
    conclude: (run) => conformance.conclude?.(run) ?? Promise.resolve(run),
    unexercised: () =>
      stray !== undefined
        ? [stray]
        : required
            .filter(({ module }) => observationsIn(conformance.report()[module]) === 0)
            .map((mapping) => unexercised(mapping, types, last)),
  };
}
