/** Finds the specs that users name. */
import { nearest } from '../../src/core/nearest.js';
import { shortName, specsNamed } from '../spec-checking/model-checkers/check-all.js';
import { readSpecs, type Spec } from '../spec-checking/model-checkers/spec-catalogue.js';
import { UsageError } from '../../src/core/usage-error.js';

/** The specs with these names, or all specs. Throws UsageError, which suggests similar names, for an unknown one. */
export function specsAsked(names: readonly string[] | undefined): readonly Spec[] {
  const all = readSpecs();
  const { specs, unknown } = specsNamed(names ?? [], all);
  const [wrong] = unknown;
  if (wrong === undefined) return specs;
  const near = nearest(
    wrong,
    all.flatMap((spec) => [spec.module, spec.folder]),
  );
  throw new UsageError(
    `there is no spec '${wrong}'${near === '' ? '' : `; did you mean ${near}?`}\nThe specs are ${all.map(shortName).join(', ')}`,
  );
}
