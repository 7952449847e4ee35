/** The files in the directory of a storm. Its results keep the ids that it has printed. */
import type { FailureGroup } from '../../reports/failure-groups.js';
import type { StormReport } from '../../reports/storm-report.js';
import { upgradedCase } from './case.js';
import { type Fields, fieldsOf, ofEach, ofObject, upgrading, without } from './fields.js';
import { upgradedInvariant, upgradedInvariants } from './kelpie.js';
import { asPreset } from './presets.js';

/** `storm.json`. Its origin says which version repeats its hashes. */
export const upgradedHeader = ofObject((header) => upgrading(header, { plan: ofObject((plan) => without(plan, 'hashVersion')) }));

/**
 * From 0.7.0 to 0.10.0, `placed` had the lines of a failure and its kinds in earlier releases. That of 0.6.0 came from its message. That of 0.7.0,
 * and that of a drill in 0.9.0, may stand for several checks, so they accept nothing any more.
 */
function withPlace({ placed, ...result }: Fields): Fields {
  if (placed === undefined) return result;
  const { formerKind, placeKind, lines } = fieldsOf(placed);
  return { ...result, place: lines, ...(formerKind !== placeKind && { wordedKind: formerKind }) };
}

const upgradedResult = (result: Fields, isOfKelpie: boolean): Fields =>
  upgrading(withPlace(result), {
    case: ofObject((run) => upgradedCase(isOfKelpie ? asPreset(run) : run, isOfKelpie)),
    ...(isOfKelpie && { invariant: upgradedInvariant, exercised: upgradedInvariants }),
  });

/** A line of `results.jsonl`. */
export function upgradedBatch(stored: unknown, isOfKelpie: boolean): unknown {
  const upgrade = (result: Fields): Fields => upgradedResult(result, isOfKelpie);
  const failures = ofEach((examined) => upgrading(examined, { sequel: ofObject(upgrade) }));
  const examination = ofObject((fields) => upgrading(fields, { failures }));
  return ofObject((batch) => upgrading(batch, { results: ofEach(upgrade), examination }))(stored);
}

const listOf = (value: unknown): readonly Fields[] => (Array.isArray(value) ? value.map(fieldsOf) : []);

/** Up to 0.8.0, the result of a seed stayed a pass if TLC objected to it. Only the report said `disagrees`. */
function objectionsIn(tlc: unknown): readonly Fields[] {
  return listOf(fieldsOf(tlc)['runs']).flatMap(({ specs, ...run }) => {
    const spec = listOf(specs).find(({ result }) => result === 'disagrees');
    return spec === undefined ? [] : [{ ...run, module: spec['module'], reason: spec['reason'] ?? '' }];
  });
}

const rejecting = ofEach((spec) => (spec['result'] === 'disagrees' ? { ...spec, result: 'rejected' } : spec));

/** `report.json`. In 0.1.0, `withoutEffect` had another name. */
export const upgradedReport = ofObject(({ impotent, ...report }) => ({
  withoutEffect: impotent,
  ...upgrading(report, { tlc: ofObject((tlc) => upgrading(tlc, { runs: ofEach((run) => upgrading(run, { specs: rejecting })) })) }),
  objections: objectionsIn(report['tlc']),
}));

/** A run that counts as passed in the results, and to which TLC has objected. */
export interface Objection extends Pick<FailureGroup, 'scenario' | 'reproduce'> {
  readonly seed: FailureGroup['smallest']['seed'];
  readonly events: number;
  readonly traceHash: string;
  readonly module: string;
  readonly reason: string;
}

/** These failures come last, since the files of failures are numbered. */
export function withObjections(storm: StormReport, objections: readonly Objection[]): StormReport {
  const failures = objections.map(({ scenario, seed, events, traceHash, reproduce, module, reason }): FailureGroup => {
    const signature = `TLC disagrees on ${module}`;
    const runs = { count: 1, seeds: [seed], smallest: { seed, events, traceHash }, reproduce };
    return { scenario, signature, message: `${signature}: ${reason}`, verdict: 'spec-divergence', ...runs };
  });
  const failedIn = (id: string): number => failures.filter(({ scenario }) => scenario === id).length;
  return {
    ...storm,
    scenarios: storm.scenarios.map((one) => ({ ...one, failed: one.failed + failedIn(one.id) })),
    passed: storm.passed - failures.length,
    failed: storm.failed + failures.length,
    failures: [...storm.failures, ...failures],
  };
}
