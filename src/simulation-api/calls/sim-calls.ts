/** `sim.calls()`: assembles the parts for the test or the host that calls it. */
import type { Ambient } from '../../core/ambient.js';
import { CALLS_END } from '../../core/call-plan.js';
import { rejectInput } from '../../core/options.js';
import type { Random } from '../../core/ports.js';
import { Callbacks } from './callbacks.js';
import type { GeneratedCalls } from './calls.js';
import { CallGenerator, type Counters } from './generator.js';
import type { Judge } from './judge.js';
import { type Planner, SeededPlanner, storedPlanner } from './planner.js';
import { tableOf } from './table.js';
import { Timing } from './timing.js';

const OPTIONS_SHOWN_MAX = 4;
const NOT_RUN = 'sim.calls() was called, but calls.run came to its end in no run. Await it, and the host that calls it.';

/** Tells apart what has the same name in one run: `max`, `max#2`. */
class Namesakes {
  readonly #counts = new Map<string, number>();

  next(name: string): string {
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    return count === 1 ? name : `${name}#${count}`;
  }
}

interface Option {
  readonly name: string;
  readonly value: unknown;
  readonly isFirst: boolean;
}

/** Of many options, those matter that shrinking could not put back. */
function optionsText(options: readonly Option[], judge: Judge): string {
  const listed = (some: readonly Option[]): string => `{ ${some.map(({ name, value }) => `${name}: ${judge.show(value)}`).join(', ')} }`;
  if (options.length <= OPTIONS_SHOWN_MAX) return listed(options);
  const changed = options.filter(({ isFirst }) => !isFirst);
  if (changed.length === options.length) return listed(options);
  return changed.length === 0 ? 'at their first values' : `${listed(changed)}, and the others at their first values`;
}

function optionsOf(lists: Readonly<Record<string, readonly unknown[]>>, names: Namesakes, planner: Planner, judge: Judge): object {
  const options = Object.entries(lists).map(([name, values]): Option => {
    if (!Array.isArray(values) || values.length === 0)
      rejectInput(`calls.options: '${name}' needs a list of values, the simplest first, as in { ${name}: [1, 2] }`);
    const position = planner.option(names.next(name), values.length);
    if (position >= values.length) judge.unfit(`the option '${name}' has fewer values now`);
    return { name, value: values[position], isFirst: position === 0 };
  });
  judge.emit({ type: 'calls.options' }, () => optionsText(options, judge));
  return Object.fromEntries(options.map(({ name, value }) => [name, value]));
}

/** The generated calls of all hosts of one run. */
export class CallsOfRun {
  readonly #judge: Judge;
  readonly #random: Random;
  readonly #callers = new Namesakes();
  readonly #counters: Counters = { calls: 0, ids: 0 };

  constructor(judge: Judge, random: Random) {
    this.#judge = judge;
    this.#random = random;
  }

  begin(process: Ambient): GeneratedCalls {
    const judge = this.#judge;
    const { stage } = judge;
    const caller = this.#callers.next(process.node);
    const stored = stage.calls.planOf(caller);
    const planner = stored === undefined ? new SeededPlanner(this.#random.fork(caller), stage.calls.isFirstRun) : storedPlanner(stored);
    stage.calls.keep(caller, planner);
    // A host that a fault kills may leave its calls unfinished in some runs, but not in all.
    const id = CALLS_END + process.node;
    judge.asked({ id, missing: NOT_RUN, isRequired: true });
    const timing = new Timing(process, stage);
    const callbacks = new Callbacks(planner, timing, judge);
    const generator = new CallGenerator({ planner, timing, judge, counters: this.#counters, callbacks });
    const optionNames = new Namesakes();
    return {
      options: ((lists) => optionsOf(lists, optionNames, planner, judge)) as GeneratedCalls['options'],
      callback: callbacks.callback.bind(callbacks) as GeneratedCalls['callback'],
      listener: callbacks.listener.bind(callbacks) as GeneratedCalls['listener'],
      handles: generator.handles.bind(generator) as GeneratedCalls['handles'],
      id: { kind: 'id' },
      signal: { kind: 'signal' },
      async run(methods, options = {}) {
        await generator.run(tableOf(methods, options), options);
        callbacks.end();
        judge.asked({ id });
      },
    };
  }
}
