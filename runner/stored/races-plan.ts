/** The plan in a case of `races`: its trial, the habits of the service, and the rules of the comparison. */
import { type Fields, ofObject, upgrading, without } from './fields.js';

/** What a job trial of 0.4.0 added to the time of its request. */
const JOB_HOLD_MS = 300;

function upgradedTrial(trial: Fields): Fields {
  const { kind, requestMs, recoveryMs } = trial;
  if (kind === 'job' && (requestMs ?? trial['slackMs']) !== undefined)
    return { holdMs: JOB_HOLD_MS + Number(requestMs ?? 0), ...without(trial, 'requestMs', 'slackMs') };
  // 0.5.0 waited under this name before it read the outcome.
  if (kind === 'schedule' && recoveryMs !== undefined) return { ...without(trial, 'recoveryMs'), settlesMs: recoveryMs };
  // Without `ignoresNames`, a further entry in these sources was only a warning.
  return without(trial, 'audits');
}

/** In 0.3.0, `journals` named whole sources that record attempts. */
function upgradedRules({ journals, ...rules }: Fields): Fields {
  const paths: readonly unknown[] = Array.isArray(journals) ? journals : [];
  const records = paths.map((path) => ({ path, why: 'it records attempts', coversReads: true }));
  return { ...without(rules, 'ignoresNames'), ...(records.length > 0 && { records: [rules['records'] ?? [], records].flat() }) };
}

export const upgradedPlan = ofObject((plan) =>
  upgrading(plan, {
    trial: ofObject(upgradedTrial),
    habits: ofObject((habits) => without(habits, 'ignoresNames')),
    rules: ofObject(upgradedRules),
  }),
);
