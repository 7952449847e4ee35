/** The options of a simulation: their checks, and their effect on any scenario. */
import { effectLimitsOf } from '../core/effect-limits.js';
import { nearest } from '../core/nearest.js';
import { type OptionNames, rejectInput, switchesIn } from '../core/options.js';
import { type NetworkShape, PROFILES } from '../core/run.js';
import type { Scenario } from '../core/scenario.js';
import { UsageError } from '../core/usage-error.js';
import { withInvariants } from './given-invariants.js';
import { withSpecs } from './given-specs.js';
import { micros, type SimulationOptions } from './sim.js';

export const SIMULATION_OPTIONS: OptionNames<SimulationOptions> = {
  faults: true,
  withoutFaults: true,
  onlyEffects: true,
  withoutEffects: true,
  rollouts: true,
  timeoutMs: true,
  latencyMs: true,
  lossPercent: true,
  tcpTimeoutMs: true,
  crashesMax: true,
  describeMessage: true,
  invariants: true,
  specs: true,
  failsOnCrash: true,
  mayThrow: true,
  needsPassingRun: true,
  timeInCallbacks: true,
};

/** Loss is counted in thousandths. */
const LOSS_PERCENT_STEP = 0.1;

/** Throws UsageError for a `faults` option that is neither a profile nor a list of ids. */
export function checkFaults(owner: string, faults: unknown): void {
  if (faults === undefined || PROFILES.some((profile) => profile === faults)) return;
  if (Array.isArray(faults) && faults.every((id) => typeof id === 'string')) return;
  const near = typeof faults !== 'string' ? '' : faults.includes('/') ? `['${faults}']` : nearest(faults, PROFILES);
  throw new UsageError(
    `${owner}: faults must be 'none', 'calm', 'swarm' or an array of fault ids, not ${JSON.stringify(faults)}${near === '' ? '' : `; did you mean ${near}?`}`,
  );
}

export function checkNumber(
  owner: string,
  name: string,
  value: number | undefined,
  wanted: string,
  isRight: (value: number) => boolean,
): void {
  if (value === undefined || (Number.isFinite(value) && isRight(value))) return;
  throw new UsageError(`${owner}: ${name} must be ${wanted}, not ${typeof value === 'number' ? value : JSON.stringify(value)}`);
}

/** Throws UsageError for a latency or loss out of range. */
export function checkNetwork(owner: string, { latencyMs, lossPercent }: Pick<SimulationOptions, 'latencyMs' | 'lossPercent'>): void {
  checkNumber(owner, 'latencyMs', latencyMs, 'a number from 0', (ms) => ms >= 0);
  checkNumber(owner, 'lossPercent', lossPercent, 'from 0 to 100', (percent) => percent >= 0 && percent <= 100);
  if (lossPercent !== undefined && lossPercent > 0 && lossPercent < LOSS_PERCENT_STEP / 2)
    rejectInput(`${owner}: a loss of ${lossPercent} % would have no effect; lossPercent must be 0 or at least ${LOSS_PERCENT_STEP}`);
}

/** Throws UsageError for an argument after the function of a simulation, where test runners take a timeout. */
export function checkNoLateOptions(caller: string, name: string, given: unknown): void {
  if (given === undefined) return;
  throw new UsageError(`${caller} '${name}' takes its options before the function; write ${caller}(name, options, program)`);
}

/** Programs without types take these numbers from environment variables and JSON, as strings or null. */
function withNumbers(options: SimulationOptions): SimulationOptions {
  const converted = { ...options };
  for (const name of ['timeoutMs', 'lossPercent', 'crashesMax'] as const) {
    const value: unknown = options[name];
    const isConvertible = value === null || (typeof value === 'string' && !Number.isNaN(Number(value)));
    if (isConvertible) converted[name] = Number(value);
  }
  return converted;
}

function checkValues(owner: string, options: SimulationOptions): void {
  checkFaults(owner, options.faults);
  const { withoutFaults = [], describeMessage } = options;
  if (!['boolean', 'function'].includes(typeof (options.mayThrow ?? false)))
    throw new UsageError(`${owner}: mayThrow must be true, false or a function, not ${JSON.stringify(options.mayThrow)}`);
  if (describeMessage !== undefined && typeof describeMessage !== 'function')
    throw new UsageError(`${owner}: describeMessage must be a function`);
  if (!Array.isArray(withoutFaults) || withoutFaults.some((id) => typeof id !== 'string'))
    throw new UsageError(
      `${owner}: withoutFaults must be an array such as ['crash/power-loss', 'clock/*'], not ${JSON.stringify(withoutFaults)}`,
    );
  checkNumber(owner, 'timeoutMs', options.timeoutMs, 'above 0', (ms) => ms > 0);
  checkNumber(owner, 'tcpTimeoutMs', options.tcpTimeoutMs, 'above 0', (ms) => ms > 0);
  checkNetwork(owner, options);
  if (options.crashesMax !== Number.POSITIVE_INFINITY)
    checkNumber(owner, 'crashesMax', options.crashesMax, 'a number from 0', (count) => count >= 0);
}

const networkOf = ({ latencyMs, lossPercent, tcpTimeoutMs }: SimulationOptions): Partial<NetworkShape> => ({
  ...(latencyMs === undefined
    ? {}
    : { latencyMicrosMin: micros(latencyMs), latencyMicrosMax: micros(latencyMs), jitterMicros: 0, tailOneIn: 0, bytesPerSecond: 0 }),
  ...(lossPercent === undefined ? {} : { lossPerMille: Math.round(lossPercent * 10) }),
  ...(tcpTimeoutMs === undefined ? {} : { tcpTimeoutMicros: micros(tcpTimeoutMs) }),
});

/** A copy of the scenario in which the given options replace its own settings. Throws UsageError for a wrong value. */
export function withSettings<S extends Scenario>(owner: string, scenario: S, settings: SimulationOptions): S {
  const options = withNumbers(settings);
  checkValues(owner, options);
  const { faults, withoutFaults, describeMessage, timeoutMs, crashesMax, invariants, specs } = options;
  const { onlyEffects, withoutEffects, rollouts } = options;
  // Limits on no faults would pass without testing anything.
  const impliesFaults = effectLimitsOf(owner, options) !== undefined && scenario.faults === 'none';
  const changed: Partial<Scenario> = {
    network: { ...scenario.network, ...networkOf(options) },
    ...switchesIn(options),
    ...(impliesFaults ? { faults: 'swarm' } : {}),
    ...(faults === undefined ? {} : { faults }),
    ...(rollouts === undefined ? {} : { rollouts }),
    ...(onlyEffects === undefined ? {} : { onlyEffects }),
    ...(withoutEffects === undefined ? {} : { withoutEffects }),
    ...(describeMessage === undefined ? {} : { describeMessage }),
    ...(options.mayThrow === undefined ? {} : { mayThrow: options.mayThrow }),
    ...(withoutFaults === undefined ? {} : { withoutFaults }),
    ...(invariants === undefined ? {} : { invariants: withInvariants(owner, scenario.invariants, invariants) }),
    ...(specs === undefined ? {} : { specs: withSpecs(owner, scenario.specs ?? [], specs) }),
    ...(timeoutMs === undefined ? {} : { convergenceMicros: micros(timeoutMs) }),
    ...(crashesMax === undefined ? {} : { budget: (...given) => ({ ...scenario.budget(...given), downMax: crashesMax }) }),
  };
  // Descriptors, because a simulation has getters for what its first run finds out.
  const fields = { ...Object.getOwnPropertyDescriptors(scenario), ...Object.getOwnPropertyDescriptors(changed) };
  return Object.create(Object.getPrototypeOf(scenario) as object, fields) as S;
}
