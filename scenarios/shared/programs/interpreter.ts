/** Runs a generated program as the code of an actor, through the public API, and reports what each step observes. */
import { firstIdOf, isHeld, resolved, unrolled } from '../../../invariants/clients/programs/flow.js';
import { CORRUPTED, initialState, listed, type ModelReminder, STALLED, type State } from '../../../invariants/clients/programs/model.js';
import type { Action, Program, Step } from '../../../invariants/clients/programs/program.js';
import type { Entry } from '../../../invariants/clients/programs/program-events.js';
import { asJson, build, digestOf, observed, shown, SKIPPED, STARTED, thrown } from '../../../invariants/clients/programs/values.js';
import type { Micros, Platform } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import type { Reminder } from '../../../src/kelpie/actor/actor.js';
import type { Context } from '../../../src/kelpie/actor/define-actor.js';
import { KelpieError } from '../../../src/kelpie/values/errors.js';
import type { Json } from '../../../src/kelpie/values/json.js';
import { TRANSACTION_KEYS_MAX } from '../../../src/kelpie/settings/limits.js';
import { stepCode } from './code.js';
import { errorOf, record, take } from './outside-steps.js';
import type { OutsideWorld } from './outside-world.js';
import { besideTimer, PLAIN_SLEEPS } from './plain-inputs.js';
import { type Api, report, scribble, sendCall } from './send.js';

export type ProgramContext = Context<State | undefined>;

/** What one activation keeps between its runs, as an instance would in its fields. */
export interface Instance {
  readonly platform: Pick<Platform, 'clock' | 'tracer'>;
  readonly world: OutsideWorld;
  readonly version: number;
  previousContext?: ProgramContext;
  previousResult?: unknown;
}

interface Occasion {
  /** The argument, or the reminder. */
  readonly given?: unknown;
  /** Of the reminder. */
  readonly failures?: number;
  /** Names a hook of one activation, which has no `ctx.request`. */
  readonly hook?: string;
}

/** `reminders.set` may wait for three polls, of at most a second each. */
const KNOWING_THE_TIME_MICROS: Micros = 4 * SECOND;

const ignore = (): undefined => undefined;

/** A reminder as the model lists it. */
export const listedReminder = ({ name, payload, everyMicros, failures, error }: Reminder): unknown =>
  listed(name, { payload: payload as unknown as ModelReminder['payload'], everyMicros, failures, error: error?.split(':')[0] ?? null });

export class ProgramRun {
  readonly #instance: Instance;
  readonly #ctx: ProgramContext;
  readonly #actor: string;
  readonly #name: string;
  readonly #oldContext: ProgramContext | undefined;
  readonly #occasion: Occasion;
  /** Equal in all runs for one request, due time or hook. */
  readonly #purpose: string;
  readonly #repeats: number;
  readonly #held: string[] = [];
  /** Code that outlasts its run must not change the result of a later one, which may still wait for its commit. */
  readonly #oldResult: unknown;
  /** The calls and timers that are awaited at the end or by a join, and their outcomes in the order in which they have ended. */
  readonly #open: Promise<unknown>[] = [];
  readonly #ended: string[] = [];
  /** How often it has made each call. */
  readonly #calls = new Map<string, number>();
  #parallelCalls = 0;
  /** The error `corrupted` of a step that is not awaited. It fails the run, since the model cannot see that such a step has failed. */
  #damage: KelpieError | undefined;
  /** The state, as the run has last taken it from `ctx`. */
  #reference: State | undefined;
  /** Changes of reminders must be awaited before the next one. */
  #reminderChange: Promise<unknown> | undefined;

  constructor(instance: Instance, ctx: ProgramContext, occasion: Occasion) {
    this.#instance = instance;
    this.#ctx = ctx;
    this.#actor = ctx.self.key;
    this.#name = instance.world.nextName('r');
    this.#occasion = occasion;
    this.#purpose = `${this.#actor} ${occasion.hook ?? firstIdOf(ctx.request ?? '')}`;
    this.#repeats = instance.world.countRun(this.#purpose);
    this.#oldContext = instance.previousContext;
    this.#oldResult = instance.previousResult;
    instance.previousContext = ctx;
  }

  async run(entry: Entry, steps: Program): Promise<unknown> {
    const { platform, version } = this.#instance;
    const repeated = this.#repeats > 0 ? { repeats: this.#repeats } : {};
    const about = { actor: this.#actor, run: this.#name };
    report(platform.tracer, { type: 'program.begin', ...about, request: this.#ctx.request, version, entry, ...repeated });
    let threw = true;
    try {
      const result = await this.#runSteps(unrolled(steps));
      threw = false;
      return result;
    } finally {
      report(platform.tracer, { type: 'program.end', ...about, threw });
    }
  }

  async #runSteps(steps: Program): Promise<unknown> {
    const readAtEnd: Promise<unknown>[] = [];
    let result: unknown = [this.#name, null];
    for (const written of steps) {
      const step = resolved(written, this.#held, this.#repeats);
      if (step === undefined) {
        this.#reportStep(written, SKIPPED);
        continue;
      }
      if (this.#reminderChange !== undefined && /^(?:reminders\.|flood)/.test(step.do)) await this.#reminderChange;
      if (step.awaits === undefined) {
        const value = await this.#awaitStep(step);
        result = step.do === 'return' ? value : [this.#name, isHeld(step) ? null : value];
        if (step.do === 'return') break;
        continue;
      }
      const pending =
        (step.do === 'call' || step.do === 'sleep') && step.awaits === 'at-end'
          ? this.#callInParallel(step)
          : this.#perform(step).catch((error: unknown) => this.#noteDamage(step, error));
      if (step.do.startsWith('reminders.')) this.#reminderChange = pending;
      if (step.awaits === 'at-end') (step.do.startsWith('kv.') ? readAtEnd : this.#open).push(pending);
      this.#reportStep(step, STARTED);
    }
    if (this.#open.length > 0) await this.#join();
    if (readAtEnd.length > 0) result = [result, ...(await Promise.all(readAtEnd))];
    if (this.#damage !== undefined) throw this.#damage;
    // The state itself may be changed later, but only through `ctx`.
    if (steps.every((step) => step.do !== 'state.read')) this.#instance.previousResult = result;
    return result;
  }

  #noteDamage(step: Step, error: unknown): undefined {
    if (step.do !== 'call' && error instanceof KelpieError && error.code === CORRUPTED) this.#damage = error;
    return undefined;
  }

  #callInParallel(step: Step): Promise<unknown> {
    const number = this.#parallelCalls++;
    const ends = (seen: string): unknown => this.#ended.push(`${number}: ${seen}`);
    return this.#perform(step).then(
      (result) => ends(shown(result)),
      (error: unknown) => ends(thrown(KelpieError.from(error).code)),
    );
  }

  async #join(): Promise<readonly string[]> {
    this.#waits(null);
    await Promise.all(this.#open.splice(0));
    return this.#ended.splice(0);
  }

  async #awaitStep(step: Step): Promise<unknown> {
    try {
      const { watchMicros } = step;
      const value = await (watchMicros === undefined ? this.#perform(step) : besideTimer(watchMicros, () => this.#perform(step)));
      this.#reportStep(step, observed(value));
      if (step.scribbles !== true || value === undefined || step.do === 'state.read' || step.do === 'return') return value;
      const copy = asJson(value);
      scribble(value);
      return copy;
    } catch (error) {
      this.#reportStep(step, thrown(step.do === 'throw' ? step.what : KelpieError.from(error).code));
      if (step.catches === true) return undefined;
      throw error;
    }
  }

  #reportStep(step: Step, seen: string): void {
    if (isHeld(step) && seen !== SKIPPED && step.cached === undefined) this.#held.push(seen);
    report(this.#instance.platform.tracer, { type: 'program.step', actor: this.#actor, run: this.#name, code: stepCode(step), seen });
  }

  #waits(micros: Micros | null): void {
    report(this.#instance.platform.tracer, { type: 'program.wait', actor: this.#actor, run: this.#name, micros });
  }

  async #perform(step: Step): Promise<unknown> {
    const ctx = this.#ctx;
    /** Hands over a value, and may then change it before the promise has settled. */
    const passing = <T>(value: unknown, use: (json: Json) => Promise<T>): Promise<T> => {
      const pending = use(value as Json);
      if (step.scribbles === true) scribble(value);
      return pending;
    };
    switch (step.do) {
      case 'state.read':
        return ctx.state;
      case 'state.delete':
        ctx.state = undefined;
        this.#reference = undefined;
        return undefined;
      case 'state.rewrite':
        return this.#rewrite(step.what);
      case 'state.append':
        return this.#append(step);
      case 'state.assign':
        this.#state()[step.field] = build(step.value);
        return undefined;
      case 'kv.get':
        return ctx.kv.get(build(step.key) as string);
      case 'kv.has':
        return ctx.kv.has(build(step.key) as string);
      case 'kv.delete':
        return ctx.kv.delete(build(step.key) as string);
      case 'kv.set':
        return passing(build(step.value), (value) => ctx.kv.set(build(step.key) as string, value));
      case 'kv.clear':
        return ctx.kv.clear();
      case 'kv.list':
        return ctx.kv.list(step.prefix, listOptionsOf(step));
      case 'kv.range':
        return ctx.kv.range(step.begin, step.end, listOptionsOf(step));
      case 'reminders.set': {
        const { name, afterMicros, everyMicros, steps, value } = step;
        const period = everyMicros === undefined ? {} : { everyMicros };
        this.#waits(KNOWING_THE_TIME_MICROS);
        return passing({ steps, value: build(value) }, (payload) => ctx.reminders.set(name, { afterMicros, ...period, payload }));
      }
      case 'reminders.cancel':
        return ctx.reminders.cancel(step.name);
      case 'reminders.list': {
        const reminders = await ctx.reminders.list();
        if (reminders.some(({ isStalled }) => isStalled)) throw errorOf(STALLED);
        return reminders.map(listedReminder);
      }
      default:
        return this.#performOther(step);
    }
  }

  async #performOther(step: Step): Promise<unknown> {
    const ctx = this.#ctx;
    const { platform, world } = this.#instance;
    switch (step.do) {
      case 'call': {
        const call: Api['call'] = (target, operation, payload, { deadlineMicros } = {}) =>
          ctx.call(target, operation, payload, deadlineMicros === undefined ? undefined : { timeoutMicros: deadlineMicros });
        if (step.awaits === undefined) this.#waits(null);
        const content = digestOf([step.actor, step.operation, step.steps, step.argument, step.cached ?? null]);
        this.#calls.set(content, (this.#calls.get(content) ?? 0) + 1);
        const name = digestOf([this.#purpose, content, this.#calls.get(content)]);
        const sender = { api: { actor: ctx.actor, call }, tracer: platform.tracer, send: world.nextName('s'), by: this.#name };
        return sendCall({ ...sender, name }, step);
      }
      case 'join':
        return this.#join();
      case 'record':
        if (step.awaits === undefined) this.#waits(null);
        return record(step, ctx, { platform, world, run: this.#name, repeats: this.#repeats });
      case 'take':
        return take(step.from, ctx, { failures: this.#occasion.failures ?? 0, repeats: this.#repeats });
      case 'sleep':
        // A repeat holds a timer back until its turn.
        this.#waits(step.timer !== undefined && this.#repeats > 0 ? null : step.micros);
        if (step.timer !== undefined) await PLAIN_SLEEPS[step.timer](step.micros);
        else await (step.heedsSignal === true ? this.#sleepUnlessAborted(step.micros) : platform.clock.sleep(step.micros));
        return ctx.signal.aborted ? 'aborted' : 'not aborted';
      case 'hang':
        this.#waits(null);
        return new Promise(ignore);
      case 'throw':
        throw errorOf(step.what);
      case 'return':
        return build(step.value);
      case 'scribble':
        return scribble([this.#occasion.given, this.#oldResult]);
      case 'old-context':
        return this.#useOldContext(step.use);
      case 'ambient':
        return ctx.random.int(2) < 2 && Number.isInteger(ctx.wallMicros()) ? undefined : 'out of range';
      case 'flood':
        this.#waits(KNOWING_THE_TIME_MICROS);
        for (let i = 0; i <= TRANSACTION_KEYS_MAX; i++) {
          await (step.of === 'kv' ? ctx.kv.delete(`flood/${i}`) : ctx.reminders.set(`flood-${i}`, { afterMicros: SECOND }));
        }
        return undefined;
      default:
        throw new RangeError(`a program has no step ${step.do}`);
    }
  }

  #state(): State {
    this.#ctx.state ??= initialState(this.#instance.version);
    this.#reference = this.#ctx.state;
    return this.#reference;
  }

  #rewrite(what: 'state' | 'field'): void {
    const state = this.#state();
    if (what === 'field') return void Object.assign(state, { items: [...state.items] });
    this.#reference = { ...state };
    this.#ctx.state = this.#reference;
  }

  #append({ how, value }: Extract<Action, { readonly do: 'state.append' }>): void {
    const state = (how === 'reference' ? this.#reference : undefined) ?? this.#state();
    if (how !== 'replace') return void state.items.push(build(value));
    this.#reference = { ...state, items: [...state.items, build(value)] };
    this.#ctx.state = this.#reference;
  }

  #sleepUnlessAborted(micros: Micros): Promise<void> {
    const { signal } = this.#ctx;
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      this.#instance.platform.clock.after(micros, resolve);
      signal.addEventListener('abort', () => reject(KelpieError.from(signal.reason)));
    });
  }

  async #useOldContext(use: Extract<Action, { readonly do: 'old-context' }>['use']): Promise<string> {
    const old = this.#oldContext;
    if (old === undefined) return 'refused';
    try {
      if (use === 'state') old.state?.items.push('through an old ctx');
      if (use === 'kv') await old.kv.set('old', true);
      if (use === 'reminders') await old.reminders.cancel('old');
      if (use === 'call') await old.call(old.self, 'echo', null);
      return 'accepted';
    } catch (error) {
      const { code } = KelpieError.from(error);
      return code === 'actor-deactivated' ? 'refused' : `fails with ${code}`;
    }
  }
}

const listOptionsOf = ({ limit, reverse }: { readonly limit?: number; readonly reverse?: true }): object => ({
  ...(limit === undefined ? {} : { limit }),
  ...(reverse === undefined ? {} : { reverse }),
});
