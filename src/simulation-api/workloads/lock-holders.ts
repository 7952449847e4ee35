/** The holders of a lock in one run, and the calls that they make. */
import { type LockTerms, successorOf, tenuresOf } from '../../checkers/timed/leases.js';
import { type Caller, checked, done, type SessionContext } from './guarantee.js';
import type { WorkloadOperations } from './workload-types.js';

const isBoolean = (result: unknown): boolean => typeof result === 'boolean';

export const expires = ({ leaseMs }: LockTerms): boolean => leaseMs > 0 && Number.isFinite(leaseMs);

/** All its operations go to one node, where the library has its handle. */
interface Holder {
  readonly id: number;
  readonly node: string;
}

export class Holders {
  /** Those that got the lock, and are not in a call. */
  readonly idle = new Set<Holder>();
  /** Those that may have the lock, because their `acquire` or `release` got no result. */
  readonly #indeterminate = new Set<Holder>();
  readonly #system: WorkloadOperations['lock'];
  readonly #context: SessionContext;
  readonly #terms: LockTerms;

  constructor(system: WorkloadOperations['lock'], context: SessionContext, terms: LockTerms) {
    this.#system = system;
    this.#context = context;
    this.#terms = terms;
  }

  /** Null if the lock was denied, and undefined without a result. */
  async acquire(caller: Caller): Promise<Holder | null | undefined> {
    const holder = { id: this.#context.next(), node: caller.node };
    const result = await caller.call('acquire', holder.id, async (client) =>
      checked(
        'acquire',
        await this.#system.acquire(holder.id, client),
        'true, false or a fencing token',
        (grant) => isBoolean(grant) || Number.isFinite(grant),
      ),
    );
    if (result === undefined) return void this.#indeterminate.add(holder);
    return result === false ? null : holder;
  }

  /** Takes so many permits together, and releases them. Resolves to whether it got all, or to undefined without a result. */
  async visit(count: number, caller: Caller, renews = false): Promise<boolean | undefined> {
    const taken: Holder[] = [];
    let last: Holder | null | undefined;
    do {
      last = await this.acquire(caller);
      if (last) taken.push(last);
    } while (last && taken.length < count);
    for (const holder of taken) {
      if (renews) await this.ask('renew', holder, caller);
      await this.leave(holder, caller);
    }
    return last === undefined ? undefined : last !== null;
  }

  /** Undefined without a result, or if the system lacks the operation. */
  async ask(name: 'renew' | 'holds', holder: Holder, caller: Caller): Promise<boolean | undefined> {
    const system = this.#system;
    if (system[name] === undefined) return undefined;
    return caller
      .at(holder.node)
      .call(name, holder.id, async (client) => Boolean(checked(name, await system[name]?.(holder.id, client), 'true or false', isBoolean)));
  }

  /** A holder that has been replaced stays idle until it knows that, because a release would hide that it never learns. */
  async leave(holder: Holder, caller: Caller): Promise<void> {
    this.idle.delete(holder);
    if (this.isReplaced(holder) && (await this.ask('holds', holder, caller)) !== false) this.idle.add(holder);
    else if (!(await this.#release(holder, caller))) this.#indeterminate.add(holder);
  }

  /** Most of these have outlived their leases, so a last `renew` tests that it fails. */
  async leaveAll(caller: Caller): Promise<void> {
    for (const holder of Array.from(this.idle)) {
      await this.ask('renew', holder, caller);
      await this.leave(holder, caller);
    }
  }

  isReplaced({ id }: Holder): boolean {
    if (this.#system.holds === undefined) return false;
    return successorOf(tenuresOf(this.#context.history(), this.#terms), id, this.#terms) !== undefined;
  }

  /** A lease that nobody renews must end by itself. Any other lock needs a release, and again if its `acquire` was still waiting. */
  async releaseIndeterminate(caller: Caller): Promise<void> {
    if (expires(this.#terms) && this.#system.holds === undefined) return;
    const { now, options } = this.#context;
    const endMs = now() + (options.operationTimeoutMs ?? 0);
    for (const holder of Array.from(this.#indeterminate)) {
      if (now() >= endMs) return;
      // The next round begins with those that this one had no time for.
      this.#indeterminate.delete(holder);
      this.#indeterminate.add(holder);
      await this.#release(holder, caller);
    }
  }

  async #release(holder: Holder, caller: Caller): Promise<boolean> {
    return (await caller.at(holder.node).call('release', holder.id, (client) => done(this.#system.release(holder.id, client)))) === null;
  }
}
