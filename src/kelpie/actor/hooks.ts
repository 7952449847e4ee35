/** Runs the hooks of one activation. Calls wait while `onActivate` or `onDeactivate` runs, so each needs a way out of a cycle of calls. */
import type { Call, CallResponse, OutgoingCall } from '../calls/call.js';
import type { Emitter } from '../emitter.js';
import { StoredJournal } from '../repeats/stored-journal.js';
import { KelpieError } from '../values/errors.js';
import type { ActorKey, ActorRef } from '../values/ids.js';
import type { Actor } from './actor.js';
import type { Executor } from './execution.js';
import { HookCalls } from './hook-calls.js';
import type { MakeCall } from './invocation.js';
import { type Execution, hookTask, type Task } from './task.js';
import type { HeldClaim } from '../ownership/held-claim.js';
import type { Runtime } from '../runtime.js';

/** What the hooks use of their activation and its node. */
interface HooksOwner {
  readonly makeCall: MakeCall;
  /** Undefined for an actor that this node does not have. */
  hooksOf(actor: ActorKey): Hooks | undefined;
  /** Those in the mailbox. */
  waitingCalls(): readonly Call[];
  /** Those that wait for the end of the activation. */
  lateCalls(): readonly Call[];
  serveLate(calls: readonly Call[]): Promise<void>;
}

export class Hooks {
  readonly #runtime: Runtime;
  readonly #actor: ActorKey;
  readonly #owner: HooksOwner;
  /** Set while a hook runs. */
  #calls: HookCalls | undefined;
  /** `onDeactivate` is interrupted, and so does not wait for its calls. */
  #isGivingWay = false;

  constructor(runtime: Runtime, actor: ActorKey, owner: HooksOwner) {
    this.#runtime = runtime;
    this.#actor = actor;
    this.#owner = owner;
  }

  /** Whether a hook waits for a call of one of these actors. */
  awaits(actors: readonly ActorKey[]): boolean {
    return actors.some((actor) => this.#calls?.awaits(actor));
  }

  /** Makes a call of the actor's code, and watches it if that code is a hook. Errors: those of `HookCalls.make`. */
  makeCall(call: OutgoingCall): Promise<CallResponse> {
    return this.#calls?.make(call) ?? this.#owner.makeCall(call);
  }

  /** The actors that wait for this call, as far as the chains of the calls on this node show. */
  #waitingFor(blocked: Call): readonly ActorKey[] {
    const waitersOf = ({ chain }: Call): readonly ActorKey[] => {
      const first = this.#owner.hooksOf(chain[0] ?? this.#actor);
      return first !== undefined && first.#isGivingWay ? chain.slice(1) : chain;
    };
    const waiting = new Set(waitersOf(blocked));
    for (const actor of waiting) {
      const other = this.#owner.hooksOf(actor);
      if (other === undefined || other === this) continue;
      const calls = [...other.#owner.waitingCalls(), ...other.#owner.lateCalls()];
      for (const caller of calls.flatMap(waitersOf)) waiting.add(caller);
    }
    return [...waiting];
  }

  /** No call can run before this hook. In a cycle of calls, its call fails at once if it would be the first to time out. */
  async activate(executor: Executor, held: HeldClaim, onActivate: Task['code']): Promise<Execution> {
    const hook: Task = { ...hookTask(this.#runtime, 'onActivate', `${held.claim}.a`, onActivate), activates: true };
    const calls = new HookCalls(this.#runtime, this.#owner.makeCall, () => {
      for (const call of this.#owner.waitingCalls())
        calls.fail(this.#waitingFor(call), call.deadlineMicros, (target) => this.#reportCycle(target));
    });
    const done = await this.#run(executor, hook, calls);
    calls.end();
    return done;
  }

  #reportCycle(target: ActorKey): KelpieError {
    const actor = this.#actor;
    this.#runtime.emitter.emit({ type: 'activate.cycle', actor, target });
    const message = `onActivate of ${actor} and ${target} wait for each other; move the call out of the hook`;
    return new KelpieError('reentrant', message, { chain: [actor, target], unsure: true });
  }

  /** In a cycle of calls, the hook gives way: it is rolled back, the calls that block it are served, and it runs again. */
  async deactivate(executor: Executor, held: HeldClaim): Promise<'committed' | 'clean' | 'failed'> {
    const { instance } = executor;
    const onDeactivate = instance.onDeactivate?.bind(instance);
    if (onDeactivate === undefined) return 'clean';
    const hook = hookTask(this.#runtime, 'onDeactivate', `${held.claim}.d`, onDeactivate);
    const journal = new StoredJournal(this.#runtime, held, null);
    const blocking: Call[] = [];
    const calls = new HookCalls(this.#runtime, this.#owner.makeCall, () => {
      const found = this.#owner.lateCalls().filter((call) => this.awaits(this.#waitingFor(call)));
      if (found.length === 0 || executor.isAbandoned || !executor.stop('ended')) return;
      blocking.push(...found);
      this.#isGivingWay = true;
      calls.interrupt(new KelpieError('actor-deactivated', 'the hook runs again'));
    });
    for (let run = 1; ; run++) {
      // The hook must not change the state between two runs of an operation.
      if (executor.unfinished.size > 0) {
        calls.end();
        return 'failed';
      }
      journal.releaseCalls();
      const callPrefix = run === 1 ? hook.callPrefix : `${hook.callPrefix}${run}`;
      const done = await this.#run(executor, { ...hook, callPrefix, storesOnlyChanges: true }, calls, journal);
      if (!this.#isGivingWay) {
        calls.end();
        if (done.kind !== 'done') return 'failed';
        return done.commit === null ? 'clean' : 'committed';
      }
      await this.#owner.serveLate(blocking.splice(0));
      this.#isGivingWay = false;
    }
  }

  async #run(executor: Executor, hook: Task, calls: HookCalls, journal?: StoredJournal): Promise<Execution> {
    const code: Task['code'] = (...given) => {
      calls.beginRun();
      return hook.code(...given);
    };
    this.#calls = calls;
    const done = await executor.execute({ ...hook, code }, journal);
    this.#calls = undefined;
    return done;
  }
}

/** No caller waits for `onEnd`, so its errors are only emitted. */
export function runEndHook(emitter: Emitter, actor: ActorRef, instance: Actor<unknown> | undefined): void {
  const report = (thrown: unknown): void => {
    const { code, message } = KelpieError.from(thrown);
    emitter.emit({ type: 'activate.end-fail', actor: actor.key, code }, message);
  };
  try {
    // The type `void` also admits an async function.
    const returned: unknown = instance?.onEnd?.();
    if (returned !== undefined) Promise.resolve(returned).catch(report);
  } catch (error) {
    report(error);
  }
}
