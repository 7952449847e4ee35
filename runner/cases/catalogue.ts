/** The parts that a run may name, and look-ups by id. */
import type { Fault } from '../../src/core/fault.js';
import type { Invariant } from '../../src/core/invariant.js';
import type { KnownBug } from '../../scenarios/bugs/bug.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { Mapping } from '../../src/core/mapping.js';
import type { TraceListener } from '../../src/core/trace.js';
import { UsageError } from '../../src/core/usage-error.js';
import { nearest } from '../../src/core/nearest.js';

export interface Catalogue {
  readonly scenarios: readonly Scenario[];
  readonly faults: readonly Fault[];
  readonly invariants: readonly Invariant[];
  readonly bugs: readonly KnownBug[];
  /** The specs against which runs are checked. None for a program without a spec. */
  readonly mappings?: readonly Mapping[];
  /** Scenarios that the specs describe, by their ids; all when left out. */
  readonly specified?: ReadonlySet<string>;
  /** Takes every event of a run that is recorded, and may add to it. */
  readonly recorder?: TraceListener;
}

/** The scenario of `run` and `storm` when none is named. It tests everything at once. */
export const DEFAULT_SCENARIO = 'kelpie-cluster';

/** The part with this id. Throws UsageError, which names similar ids, if there is none. `kind` is a singular noun. */
export function find<Part extends { readonly id: string }>(kind: string, parts: readonly Part[], id: string): Part {
  const part = parts.find((one) => one.id === id);
  if (part !== undefined) return part;
  const near = nearest(
    id,
    parts.map((one) => one.id),
  );
  throw new UsageError(
    `there is no ${kind} '${id}'${near === '' ? '' : `; did you mean ${near}?`}\n'kelpie-dst list ${kind}s' shows all of them`,
  );
}
