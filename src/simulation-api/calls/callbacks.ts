/** The functions that the code under test calls. The plan says how long each call takes, and whether it fails. */
import type { Callable } from '../../core/ambient.js';
import { isLong } from '../../core/call-plan.js';
import { checkOptions, type OptionNames, rejectInput } from '../../core/options.js';
import type { CallbackOptions } from './calls.js';
import { attempt, type Judge, type Outcome, withoutStack } from './judge.js';
import { BEHAVIOURS_MAX, type Planner } from './planner.js';
import type { Delayed, Timing } from './timing.js';

type Options = CallbackOptions<unknown[], unknown>;

const OPTIONS: OptionNames<Options> = { onCall: true, result: true, atMost: true, mayFail: true, style: true, reentrant: true };
const STYLES: readonly unknown[] = ['promise', 'mixed', 'node'] satisfies Options['style'][];

/** Of all callbacks with one name. */
interface Usage {
  calls: number;
  running: number;
}

function checkCallback(name: string, options: Options): void {
  const owner = `calls.callback('${name}')`;
  if (typeof options === 'function') rejectInput(`${owner} takes options, not a function; write { result: yourFunction }`);
  checkOptions(owner, options, OPTIONS);
  const { atMost = 0, style = 'promise', reentrant = false } = options;
  if (typeof reentrant !== 'boolean') rejectInput(`${owner}: reentrant must be true or false, not ${JSON.stringify(reentrant)}`);
  if (typeof atMost !== 'number' || !(atMost >= 0)) rejectInput(`${owner}: atMost must be a number from 0, not ${String(atMost)}`);
  if (!STYLES.includes(style)) rejectInput(`${owner}: style must be 'promise', 'mixed' or 'node', not ${JSON.stringify(style)}`);
}

export class Callbacks {
  /** How many calls the plan has made fail so far. */
  failures = 0;
  readonly #planner: Planner;
  readonly #timing: Timing;
  readonly #judge: Judge;
  readonly #usage = new Map<string, Usage>();
  /** The calls that are under way, and may outlast a timeout. */
  #slow = 0;
  #isClosed = false;
  #isOver = false;

  constructor(planner: Planner, timing: Timing, judge: Judge) {
    this.#planner = planner;
    this.#timing = timing;
    this.#judge = judge;
  }

  callback(name: string, options: Options = {}): Callable {
    const usage = this.#declare('callback', name);
    checkCallback(name, options);
    const begin = (receiver: unknown, args: unknown[], ended: (outcome: Outcome) => void): void =>
      this.#begin(name, usage, options, receiver, args, ended);
    if (options.style === 'node')
      return function callback(...args) {
        const done = args.pop() as Callable;
        begin(this, args, ({ isFailed, value }) => void (isFailed ? done(value) : done(null, value)));
      };
    return function callback(...args) {
      let early: Outcome | undefined;
      let settle = (outcome: Outcome): void => void (early = outcome);
      begin(this, args, (outcome) => settle(outcome));
      if (early !== undefined && options.style === 'mixed') {
        if (early.isFailed) throw early.value;
        return early.value;
      }
      return new Promise((resolve, reject) => {
        settle = ({ isFailed, value }) => (isFailed ? reject : resolve)(value);
        if (early !== undefined) settle(early);
      });
    };
  }

  listener(name: string, body?: Callable): Callable {
    const usage = this.#declare('listener', name);
    if (body !== undefined && typeof body !== 'function') rejectInput(`calls.listener('${name}') takes a function after its name`);
    const enter = (receiver: unknown, args: unknown[]): unknown => {
      usage.calls++;
      this.#announce(name, args);
      return this.#enter(name, true, () => body?.apply(receiver, args));
    };
    return function listener(...args) {
      return enter(this, args);
    };
  }

  /** Whether a call is under way. A callback that is polled without end does not count. */
  get isBusy(): boolean {
    return [...this.#usage.values()].some(({ calls, running }) => running > 0 && calls <= BEHAVIOURS_MAX);
  }

  /** The promise of `close` has resolved. Correct code may have given up on a slow callback, and clean up when that ends. */
  close(): void {
    if (this.#slow > 0) return;
    this.#isClosed = true;
    for (const [name, { running }] of this.#usage)
      this.#judge.check('calls/close', name, running > 0 && `close resolves while ${name} is still running`);
  }

  /** `calls.run` ends. Notes which callbacks the code under test has called, and lets their later calls succeed. */
  end(): void {
    this.#isOver = true;
    for (const [name, { calls }] of this.#usage) {
      const missing = `The callback '${name}' was called in no run, so it checked nothing. Add a method or an option that leads to it.`;
      this.#judge.asked({ id: `calls/callback/${name}`, ...(calls === 0 && { missing }) });
    }
  }

  #declare(kind: string, name: string): Usage {
    if (typeof name !== 'string' || name === '') rejectInput(`calls.${kind} needs a name first, as in calls.${kind}('task')`);
    const usage = this.#usage.get(name) ?? { calls: 0, running: 0 };
    this.#usage.set(name, usage);
    this.#planner.allowNesting();
    return usage;
  }

  #announce(name: string, args: readonly unknown[]): void {
    this.#judge.emit({ type: 'calls.callback', callback: name }, () => args.map((one) => this.#judge.show(one)).join(', '));
  }

  /** Runs the test's own code, and then a step that waits for a callback. */
  #enter(name: string, isReentrant: boolean, body: () => unknown): unknown {
    let returned: unknown;
    attempt(
      () => (returned = body()),
      ({ isFailed, value }) => isFailed && this.#judge.broke(name, value),
    );
    this.#timing.enter(name, isReentrant);
    return returned;
  }

  #begin(name: string, usage: Usage, options: Options, receiver: unknown, args: unknown[], ended: (outcome: Outcome) => void): void {
    const { onCall, result, atMost, mayFail = true, reentrant = false } = options;
    const judge = this.#judge;
    const { takes, fails } = this.#planner.behaviour(name, usage.calls++, mayFail && !this.#isOver);
    const running = ++usage.running;
    const slow = Number(isLong(takes));
    this.#slow += slow;
    this.#announce(name, args);
    if (this.#isClosed) judge.check('calls/close', name, `${name} is called after close has resolved`);
    if (atMost !== undefined)
      judge.check('calls/limit', name, running > atMost && `${running} calls of ${name} run at once, and the limit is ${atMost}`);
    this.#enter(name, reentrant, () => onCall?.apply(receiver, args));
    const end = (outcome: Outcome, { delay, aim }: Delayed): void => {
      const { isFailed, value } = outcome;
      usage.running--;
      this.#slow -= slow;
      judge.emit({ type: 'calls.callback-end', callback: name, takes: delay, ...(aim && { aim }), isFailed }, () => judge.show(value));
      if (isFailed) {
        judge.failed(name, value);
        judge.provoke();
      }
      ended(outcome);
    };
    const finish = (waited: Delayed = { delay: 'now' }): void => {
      this.failures += Number(fails && mayFail);
      if (fails && mayFail) end({ isFailed: true, value: withoutStack(new Error(`a generated failure of ${name}`)) }, waited);
      else
        attempt(
          () => result?.apply(receiver, args),
          (outcome) => end(outcome, waited),
        );
    };
    this.#timing.delay(takes, judge.leftovers.add<[Delayed]>(finish));
  }
}
