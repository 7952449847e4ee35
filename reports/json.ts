/** Reports a run as one JSON document. Scripts read its fields, so new ones may be added, but none may change. */
import { jsonDocument } from './json-document.js';
import type { Run } from '../src/core/run.js';
import type { RunReporter, SmallerReport } from './reporter.js';

const violationsOf = ({ violations }: Run): readonly object[] =>
  violations.map((violation) => ({ ...violation, seenInIds: undefined, seenInTitle: undefined, seenAfterSentence: undefined }));

function smallerJson({ run, explanation, from, to, saved, reproduce }: SmallerReport): object {
  const { verdict, reason, traceHash } = run;
  return { verdict, reason, violations: violationsOf(run), traceHash, explained: explanation, from, to, saved, reproduce, case: run.case };
}

export const json: RunReporter = {
  id: 'json',
  report({
    run,
    origin,
    logged,
    wallMs,
    reproduce,
    shrink,
    traceFile,
    determinismCheck,
    faultEffects,
    specState,
    explanation,
    overview,
    tlc,
    smaller,
  }) {
    const { profile, bug } = run.case;
    return jsonDocument({
      seed: run.seed,
      ...(origin === undefined ? {} : { origin }),
      scenario: run.scenario,
      profile,
      ...(bug === undefined ? {} : { bug }),
      verdict: run.verdict,
      withinBudget: run.withinBudget,
      ...(run.reason === undefined ? {} : { reason: run.reason }),
      simMicros: run.simMicros,
      wallMs: Math.round(wallMs),
      events: run.events,
      traceEvents: run.traceEvents,
      traceHash: run.traceHash,
      ...(logged === undefined ? {} : { logged }),
      ...(determinismCheck === undefined ? {} : { determinismCheck }),
      ...(faultEffects === undefined ? {} : { faultEffects }),
      ...(explanation === undefined ? {} : { explained: explanation }),
      ...(smaller && { smaller: smallerJson(smaller) }),
      ...(run.caveats === undefined ? {} : { caveats: run.caveats }),
      ...(run.versions === undefined ? {} : { versions: run.versions }),
      violations: violationsOf(run),
      ...(specState === undefined ? {} : { specState }),
      pending: run.pending,
      ...(run.waiting === undefined ? {} : { waiting: run.waiting }),
      judgements: run.judgements,
      ...(run.unexercised === undefined ? {} : { unexercised: run.unexercised }),
      faults: run.faults,
      sometimes: run.sometimes,
      spec: run.spec,
      ...(tlc === undefined ? {} : { tlc }),
      counts: run.counts,
      ...(overview === undefined || run.verdict !== 'pass' ? {} : { overview }),
      case: run.case,
      reproduce,
      ...(shrink === undefined ? {} : { shrink }),
      ...(traceFile === undefined ? {} : { trace: traceFile }),
    });
  },
};
