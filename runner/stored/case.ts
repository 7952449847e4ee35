/** Case files. Those of 0.1.0 to 0.10.0 all have `version: 1`, so this goes by their fields and their origin. */
import { HASH_VERSION } from '../../src/core/trace.js';
import { OTHER_SPELLING } from './accepted.js';
import { type Fields, fieldsOf, ofEach, ofObject, releaseOf, upgrading, without } from './fields.js';
import { upgradedInvariant, upgradedOperation } from './kelpie.js';
import { asPreset } from './presets.js';
import { upgradedPlan } from './races-plan.js';

const OF_RACES = 'races';

/** In 0.3.0, a service that timed out always closed the connection. */
const upgradedFault = (fault: Fields): Fields =>
  fault['id'] === 'service/timeout' ? upgrading(fault, { params: ofObject((params) => ({ silence: 'closes', ...params })) }) : fault;

function upgradedWorkload(workload: Fields, scenario: unknown, isOfKelpie: boolean): Fields {
  return upgrading(without(workload, 'slowsPolling'), {
    ...(isOfKelpie && { operations: ofEach((operation) => upgradedOperation(scenario, operation)) }),
    ...(scenario === OF_RACES && { plan: upgradedPlan }),
  });
}

/** A case, in a file of its own or in the results of a storm. It runs by today's rules, whatever `defaults` it had. */
export const upgradedCase = (stored: Fields, isOfKelpie: boolean): Fields =>
  upgrading(
    { ...without(stored, 'defaults', 'lateFailingMicros', 'slowImports'), hashVersion: upgradedHashVersion(stored['hashVersion']) },
    { faults: ofEach(upgradedFault), workload: ofObject((workload) => upgradedWorkload(workload, stored['scenario'], isOfKelpie)) },
  );

/** Up to 0.6.0, a case named no version, and had the first. */
const upgradedHashVersion = (version: unknown = 1): unknown => (version === 1 ? HASH_VERSION : version);

/** The saved verdict of a real server is found by a digest of the plan as it was stored. See `AnswerKey`. */
function withAnswerKey(run: Fields, stored: Fields): Fields {
  const { plan, answerKey } = fieldsOf(stored['workload']);
  if (answerKey !== undefined || JSON.stringify(plan) === JSON.stringify(fieldsOf(run['workload'])['plan'])) return run;
  const hasMeanings = fieldsOf(fieldsOf(plan)['habits'])['ignoresNames'] === true;
  return upgrading(run, { workload: ofObject((workload) => ({ ...workload, answerKey: { plan, hasMeanings } })) });
}

/** An identity is a digest, which cannot be converted. Without one, a failure is compared by its check and its signature. */
function upgradedExpected(expected: Fields, file: Fields, isOfKelpie: boolean): Fields {
  // 0.7.0 left the words of a message out of it, 0.9.0 the step of a drill, and 0.11.0 the marks of letters.
  const release = releaseOf(file['origin']);
  const hasOtherIdentity = release === 7 || isOfKelpie || (release < 12 && OTHER_SPELLING.test(String(expected['signature'])));
  const hasOtherHash = (fieldsOf(file['case'])['hashVersion'] ?? 1) === 1;
  return upgrading(hasOtherIdentity ? without(expected, 'identity') : expected, {
    ...(isOfKelpie && { invariant: upgradedInvariant }),
    ...(hasOtherHash && { traceHash: () => '' }),
  });
}

export const upgradedCaseFile = ofObject((file) => {
  const isBuiltIn = file['module'] === undefined;
  const isOfKelpie = isBuiltIn && releaseOf(file['origin']) < 10;
  return upgrading(file, {
    case: ofObject((stored) => {
      const run = upgradedCase(isBuiltIn ? asPreset(stored) : stored, isOfKelpie);
      return file['serverAnswers'] === undefined ? run : withAnswerKey(run, stored);
    }),
    expected: ofObject((expected) => upgradedExpected(expected, file, isOfKelpie)),
  });
});
