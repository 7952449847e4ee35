/** The flags of `check-history` for the models that mention time. */
import type { InferredOptionTypes } from 'yargs';
import { LOCK_VALUES, type TimedInput, type TimedModel, type TimedModelName } from '../../src/checkers/timed/check-timed.js';
import { WINDOW_KINDS } from '../../src/checkers/timed/rate-windows.js';
import { UsageError } from '../../src/core/usage-error.js';
import { once, oneOf, wholeNumber } from './flags.js';

const TIME_UNITS = ['ns', 'us', 'ms', 's'] as const;
const UNITS_MS = { ns: 1e-6, us: 1e-3, ms: 1, s: 1_000 } as const;

const flag = (name: string, describe: string) => ({ type: 'string', describe, coerce: once(name) }) as const;

export const TIMED_FLAGS = {
  permits: flag('permits', 'For lock: how many may hold it together; 1 by default'),
  'lease-ms': flag('lease-ms', 'For lock: how long a holder may count on it after acquire or renew; until its release by default'),
  'lock-value': flag('lock-value', 'For lock: what the value of a call is: holder, or name (of the lock)'),
  limit: flag('limit', 'For rate-limit: the requests that a window admits'),
  'window-ms': flag('window-ms', 'For rate-limit: the length of a window'),
  window: flag('window', `For rate-limit: where windows begin: ${WINDOW_KINDS.join(', ')}; fixed by default`),
  'time-unit': flag('time-unit', `For leases and windows: the unit of the field time: ${TIME_UNITS.join(', ')}. Jepsen writes ns`),
  'clock-error-ms': flag('clock-error-ms', 'By how much wrong clocks may have shortened a lease or a window; 0 by default'),
} as const;

type TimedArguments = InferredOptionTypes<typeof TIMED_FLAGS>;
type FlagName = keyof typeof TIMED_FLAGS;

const MODELS_OF_FLAGS: Readonly<Record<FlagName, readonly TimedModelName[]>> = {
  permits: ['lock'],
  'lease-ms': ['lock'],
  'lock-value': ['lock'],
  limit: ['rate-limit'],
  'window-ms': ['rate-limit'],
  window: ['rate-limit'],
  'time-unit': ['lock', 'rate-limit'],
  'clock-error-ms': ['lock', 'rate-limit'],
};

/** Throws UsageError for a flag that the model would ignore. */
export function refuseOtherFlags(model: string, args: TimedArguments): void {
  for (const [name, models] of Object.entries(MODELS_OF_FLAGS)) {
    if (args[name as FlagName] !== undefined && !models.some((one) => one === model))
      throw new UsageError(`--${name} is for --model ${models.join(' or ')}, not ${model}; leave the flag out`);
  }
}

function integer(args: TimedArguments, name: FlagName, min: number): number | undefined {
  const text = args[name];
  return text === undefined ? undefined : wholeNumber(name, text, min, Number.MAX_SAFE_INTEGER);
}

function modelOf(name: TimedModelName, args: TimedArguments): TimedModel {
  const value = args['lock-value'] === undefined ? undefined : oneOf('lock-value', LOCK_VALUES, args['lock-value']);
  if (name === 'lock')
    return { name, value, permits: integer(args, 'permits', 1) ?? 1, leaseMs: integer(args, 'lease-ms', 0) ?? Number.POSITIVE_INFINITY };
  const limit = integer(args, 'limit', 1);
  const windowMs = integer(args, 'window-ms', 1);
  if (limit === undefined || windowMs === undefined)
    throw new UsageError('--model rate-limit needs --limit and --window-ms, as in --limit 5 --window-ms 1000');
  return { name, limit, windowMs, window: oneOf('window', WINDOW_KINDS, args.window ?? 'fixed') };
}

export interface TimedCheck extends Pick<TimedInput, 'unitMs' | 'clockErrorMs'> {
  readonly model: TimedModel;
}

/** Throws UsageError for a missing or wrong flag. The unit has no default, since a wrong one would give a wrong verdict. */
export function timedCheckOf(name: TimedModelName, args: TimedArguments): TimedCheck {
  const model = modelOf(name, args);
  const unit = args['time-unit'];
  if (unit === undefined && (model.name === 'rate-limit' || Number.isFinite(model.leaseMs)))
    throw new UsageError(
      `--time-unit is missing, and leases and windows depend on it; choose one of ${TIME_UNITS.join(', ')}. Jepsen writes ns`,
    );
  return {
    model,
    unitMs: unit === undefined ? undefined : UNITS_MS[oneOf('time-unit', TIME_UNITS, unit)],
    clockErrorMs: integer(args, 'clock-error-ms', 0) ?? 0,
  };
}
