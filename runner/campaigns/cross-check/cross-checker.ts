/** What `--tlc` reports about each spec of a run. The verdicts are those of `runner/tla/follow/`. */
import { type CrossCheck, specCrossCheckOf } from '../../../reports/cross-check.js';
import { ranked } from '../../../reports/overview/checks.js';
import { flagWords } from '../../../reports/shell-command.js';
import type { Catalogue } from '../../../src/core/catalogue.js';
import type { FollowedByTlc, Run } from '../../../src/core/run.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { mappingsOf, specsOfMappings } from '../../cases/spec-names.js';
import { observationsIn } from '../../tla/conformance/empty-runs.js';
import { ModelCheckError } from '../../tla/model-checkers/model-check-error.js';

export interface CrossChecker {
  /** Of TLC. */
  readonly version: string;
  /** The flags with which a printed command uses the same TLC. */
  readonly flags: readonly string[];
  /** Lists the specs of which the run had a step, in the order of reports. */
  of(run: Run): CrossCheck;
}

/** The recorder gives TLC no steps then. */
const UNREAD: FollowedByTlc = {
  result: 'undecided',
  actions: 0,
  reason: 'its mapping has failed',
};

/** Starts TLC once, before any run. Throws UsageError with the remedy if the scenarios have no spec, or Java or the jar is missing. */
export async function probeTlc(
  catalogue: Catalogue,
  scenarios: readonly string[],
  jar: string | undefined,
  signal: AbortSignal,
): Promise<CrossChecker> {
  const { findTlc, tlcVersion } = await import('../../tla/model-checkers/tlc.js');
  try {
    specsOfMappings(
      scenarios.flatMap((id) => mappingsOf(catalogue, id)),
      scenarios,
    );
    const version = await tlcVersion(await findTlc(jar === undefined ? {} : { jar }), { signal });
    const of = ({ scenario, spec }: Run): CrossCheck => {
      const modules = Object.keys(spec).filter((module) => observationsIn(spec[module]) + (spec[module]?.tlc?.actions ?? 0) > 0);
      const checks = ranked(modules, mappingsOf(catalogue, scenario));
      const { withoutSpecs = [] } = catalogue.scenarios.find(({ id }) => id === scenario) ?? {};
      const isWithoutSpecs =
        mappingsOf(catalogue, scenario).every(({ module }) => withoutSpecs.includes(module)) && withoutSpecs.length > 0;
      return {
        version,
        ...(isWithoutSpecs && { isWithoutSpecs }),
        specs: checks.map((module) => specCrossCheckOf(module, spec[module]?.tlc ?? UNREAD, spec[module]?.divergences ?? 0)),
      };
    };
    return { version, flags: ['--tlc', ...flagWords('tlc-jar', jar)], of };
  } catch (error) {
    if (error instanceof ModelCheckError || error instanceof UsageError) throw new UsageError(`--tlc: ${error.message}`);
    throw error;
  }
}
