/** Reads the table of methods that a user has written, and rejects a wrong one. */
import type { AnyArbitrary } from '../values.js';
import type { Callable } from '../../core/ambient.js';
import type { PlannedArgument, PlannedCall } from '../../core/call-plan.js';
import { checkOptions, type OptionNames, rejectInput, suggestion } from '../../core/options.js';
import type { CallArgument, CallsOptions } from './calls.js';

export type Source = AnyArbitrary<unknown> | CallArgument<unknown>;

export interface Method {
  readonly sources: readonly Source[];
  readonly kinds: readonly PlannedArgument['kind'][];
  readonly call: Callable;
}

export type Table = ReadonlyMap<string, Method>;

const OPTIONS: OptionNames<CallsOptions> = { close: true, mayHang: true, withinMs: true, longestWaitMs: true };
const OWN_KINDS: readonly unknown[] = ['id', 'signal', 'handle'] satisfies CallArgument<unknown>['kind'][];

/** A user's arbitraries may come from another copy of fast-check. */
function kindOf(name: string, source: unknown, nth: number): PlannedArgument['kind'] {
  const { generate, kind } = Object(source) as Partial<AnyArbitrary<unknown> & CallArgument<unknown>>;
  if (typeof generate === 'function') return 'value';
  if (kind !== undefined && OWN_KINDS.includes(kind)) return kind;
  return rejectInput(
    `calls.run: argument ${nth + 1} of '${name}' must be an arbitrary such as fc.constantFrom(1, 2), calls.id, calls.signal, or a set of handles`,
  );
}

function methodOf(name: string, entry: unknown): Method {
  const parts: readonly unknown[] = Array.isArray(entry) ? entry : [entry];
  const call = parts.at(-1);
  if (typeof call !== 'function')
    rejectInput(`calls.run: '${name}' must be a function, or a list that ends with one, as in [calls.id, (id) => queue.add(id)]`);
  const sources = parts.slice(0, -1);
  return { sources: sources as Source[], kinds: sources.map((source, nth) => kindOf(name, source, nth)), call: call as Callable };
}

/** Throws UsageError. */
export function tableOf(methods: object, options: CallsOptions): Table {
  const table = new Map(Object.entries(Object(methods) as object).map(([name, entry]) => [name, methodOf(name, entry)]));
  if (table.size === 0) rejectInput('calls.run needs at least one method, as in calls.run({ get: () => cache.get() })');
  if ('mayThrow' in Object(options))
    rejectInput('calls.run: mayThrow is an option of the test, as in simTest(name, { mayThrow: (error) => ... }, async (sim) => ...)');
  checkOptions('calls.run', options, OPTIONS);
  const { close, mayHang = [], withinMs = 1, longestWaitMs = 0 } = options;
  if (!(Number.isFinite(longestWaitMs) && longestWaitMs >= 0))
    rejectInput(`calls.run: longestWaitMs must be a number from 0, not ${String(longestWaitMs)}`);
  if (close !== undefined && typeof close !== 'function') rejectInput('calls.run: close must be a function, as in () => pool.close()');
  if (!(Number.isFinite(withinMs) && withinMs > 0)) rejectInput(`calls.run: withinMs must be above 0, not ${String(withinMs)}`);
  if (!Array.isArray(mayHang)) rejectInput(`calls.run: mayHang must be a list of methods, not ${JSON.stringify(mayHang)}`);
  const names = [...table.keys(), 'close', 'release'];
  for (const name of mayHang as readonly string[]) {
    if (names.includes(name)) continue;
    const near = suggestion(name, names);
    rejectInput(`calls.run: mayHang names '${name}', which is no method of the table${near === '' ? '' : `; did you mean ${near}?`}`);
  }
  return table;
}

/** Why a stored call no longer means what it did; undefined if it fits. */
export function misfitOf({ method, args }: PlannedCall, table: Table): string | undefined {
  const kinds = table.get(method)?.kinds;
  if (kinds === undefined) return `the table has no method '${method}'`;
  const isSame = kinds.length === args.length && kinds.every((kind, nth) => args[nth]?.kind === kind);
  return isSame ? undefined : `'${method}' has other arguments now`;
}
