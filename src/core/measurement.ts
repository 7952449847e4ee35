/** What a probe has measured of a system, before the faults or later. `src/checkers/fitness/` measures and compares, and reports show both. */
import type { Micros } from './ports.js';
import { roughly } from './trace.js';

/** A probe measures some of these. */
export type Figures = {
  readonly micros?: Micros;
  /** The share of operations that succeeded, from 0 to 100. */
  readonly successPercent?: number;
  readonly transactions?: number;
  readonly storedBytes?: number;
};

export type Measurement = {
  /** What was measured, as a noun: `a round of calls`. */
  readonly probe: string;
  /** When it was measured again: `after healing`. */
  readonly when: string;
  readonly before: Figures;
  readonly after: Figures;
  /** The worst figures that still count as good as before. */
  readonly limits: Figures;
};

export type MeasurementEvent = Measurement & { readonly type: 'fitness.measured' };

export function figuresText({ micros, successPercent, transactions, storedBytes }: Figures): string {
  return [
    ...(micros === undefined ? [] : [roughly(micros)]),
    ...(transactions === undefined ? [] : [`${transactions} transactions`]),
    ...(storedBytes === undefined ? [] : [`${storedBytes} stored bytes`]),
    ...(successPercent === undefined ? [] : [`${successPercent} % succeed`]),
  ].join(', ');
}

export const measurementText = ({ probe, when, before, after }: Measurement): string =>
  `${probe}: baseline ${figuresText(before)}; ${figuresText(after)} ${when}`;

/** For a run that has passed: only the times, if the probe has measured them. */
export function measurementSummary(measurement: Measurement): string {
  const { probe, when, before, after } = measurement;
  if (before.micros === undefined || after.micros === undefined) return measurementText(measurement);
  return `latency of ${probe}: baseline ${roughly(before.micros)}; ${roughly(after.micros)} ${when}`;
}
