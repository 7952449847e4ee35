/** Loads Kelpie with an edited runtime, for known bugs, mutants and tests. */
import * as invariants from '../../invariants/index.js';
import * as attached from '../../src/core/attached.js';
import * as byteRandom from '../../src/core/byte-random.js';
import * as dates from '../../src/core/dates.js';
import * as eventDescriptions from '../../src/core/event-descriptions.js';
import * as failureIdentity from '../../src/core/failure-identity.js';
import * as faultImpact from '../../src/core/fault-impact.js';
import * as frame from '../../src/core/frame.js';
import * as invariant from '../../src/core/invariant.js';
import * as measurement from '../../src/core/measurement.js';
import * as messageForm from '../../src/core/message-form.js';
import * as options from '../../src/core/options.js';
import * as ports from '../../src/core/ports.js';
import * as quotedCredentials from '../../src/core/quoted-credentials.js';
import * as rollout from '../../src/core/rollout.js';
import * as scenario from '../../src/core/scenario.js';
import * as searchProgress from '../../src/core/search-progress.js';
import * as knownSecrets from '../../src/core/secrets/known-secrets.js';
import * as namedValues from '../../src/core/secrets/named-values.js';
import * as time from '../../src/core/time.js';
import * as trace from '../../src/core/trace.js';
import * as usageError from '../../src/core/usage-error.js';
import * as values from '../../src/core/values.js';
import * as witness from '../../src/core/witness.js';
import * as ordinaryInputs from '../../src/kelpie/hosting/ordinary-inputs.js';
import * as simulate from '../../src/sim/simulate.js';
import type { Edit } from '../../src/core/known-bug.js';
import { editedModule, type SharedModules } from '../../runner/cases/edits/edited-module.js';

/**
 * A copy of the framework would have its own classes and state, so that `instanceof` would fail for the errors of the simulator. A test says
 * when a module is missing here. The ordinary inputs replace globals, and the invariants are only left out to save time.
 */
export const SHARED_MODULES: SharedModules = new Map<string, object>([
  ['invariants/index.ts', invariants],
  ['src/core/attached.ts', attached],
  ['src/core/byte-random.ts', byteRandom],
  ['src/core/dates.ts', dates],
  ['src/core/event-descriptions.ts', eventDescriptions],
  ['src/core/failure-identity.ts', failureIdentity],
  ['src/core/fault-impact.ts', faultImpact],
  ['src/core/frame.ts', frame],
  ['src/core/invariant.ts', invariant],
  ['src/core/measurement.ts', measurement],
  ['src/core/message-form.ts', messageForm],
  ['src/core/options.ts', options],
  ['src/core/ports.ts', ports],
  ['src/core/quoted-credentials.ts', quotedCredentials],
  ['src/core/rollout.ts', rollout],
  ['src/core/scenario.ts', scenario],
  ['src/core/search-progress.ts', searchProgress],
  ['src/core/secrets/known-secrets.ts', knownSecrets],
  ['src/core/secrets/named-values.ts', namedValues],
  ['src/core/time.ts', time],
  ['src/core/trace.ts', trace],
  ['src/core/usage-error.ts', usageError],
  ['src/core/values.ts', values],
  ['src/core/witness.ts', witness],
  ['src/kelpie/hosting/ordinary-inputs.ts', ordinaryInputs],
  ['src/sim/simulate.ts', simulate],
]);

/**
 * The exports of a module that imports the runtime. Rejects with UsageError for an edit that does not fit.
 * @param entry its path from the root of the package
 */
export const editedKelpie = async <Exports>(entry: string, edits: readonly Edit[]): Promise<Exports> =>
  (await editedModule(entry, edits, SHARED_MODULES)) as Exports;
