/** Reports a run as one JSON document. Scripts read its fields, so new ones may be added, but none may change. */
import { jsonDocument } from './json-document.js';
import type { RunReporter } from './reporter.js';

export const json: RunReporter = {
  id: 'json',
  report({ run, origin, wallMs, reproduce, shrink, traceFile, determinismCheck, faultEffects, specState, explanation, overview, tlc }) {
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
      ...(determinismCheck === undefined ? {} : { determinismCheck }),
      ...(faultEffects === undefined ? {} : { faultEffects }),
      ...(explanation === undefined ? {} : { explained: explanation }),
      ...(run.caveats === undefined ? {} : { caveats: run.caveats }),
      ...(run.versions === undefined ? {} : { versions: run.versions }),
      violations: run.violations,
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
