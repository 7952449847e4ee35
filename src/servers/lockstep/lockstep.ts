/** The server of one host in one run. Answers come from a case file while it has them, and otherwise from a real server. */
import type { RunningProcess } from '../../core/environment.js';
import type { Micros, Random } from '../../core/ports.js';
import { serverError } from '../../core/real-servers.js';
import { messageOf } from '../../core/values.js';
import { afterRun, beginRun } from '../../node/previous-run.js';
import { loading } from '../../sim/guard/gate.js';
import { Bridge } from './bridge.js';
import { Journal } from './journal.js';
import type { Product } from './product.js';
import type { Moment, Relay, Settled } from './relay.js';
import { hasSavedAnswers } from './saved-answers.js';

const HALF_OF_RANDOM = 2 ** 24;
const HAS_LEFT =
  'the program has changed since the case was saved, and the server does not repeat what it answered then; find the failure again';

type Arguments<Method> = Method extends (...args: infer All) => unknown ? All : never;
type Result<Method> = Method extends (...args: never) => Promise<infer Value> ? Value : never;

/** To start a server takes long, so the thread keeps those of its previous run. By the name of the product. */
const freeBridges = new Map<string, Bridge[]>();

/** Which sessions have got a reply or wait. Another version of the server may differ in all else. */
function courseOf(answer: string): string {
  const { replies, waits } = (JSON.parse(answer) ?? {}) as Partial<Settled>;
  const complete = replies?.filter(({ hasMore }) => hasMore !== true);
  return JSON.stringify([complete?.map(({ session }) => session), waits?.map(({ session }) => session)]);
}

export class Lockstep<Own extends Relay = Relay> {
  /** Counts the steps of clients, and the crashes. */
  steps = 0;
  readonly #product: Product;
  readonly #journal = new Journal();
  readonly #offsetMicros: Micros;
  /** Checks must not change a run, so they have randomness of their own. */
  readonly #random: { readonly clients: Random; readonly checks: Random };
  #process: RunningProcess;
  #hasCrashed = false;
  #bridge: Bridge | undefined;
  #failure: Error | undefined;

  /** @param offsetMicros is added to the clock of the host */
  constructor(product: Product, process: RunningProcess, offsetMicros: Micros = 0) {
    const { random } = process.platform;
    this.#product = product;
    this.#process = process;
    this.#offsetMicros = offsetMicros;
    this.#random = { clients: random.fork('lockstep/clients'), checks: random.fork('lockstep/checks') };
    // The servers of the previous run are free then.
    beginRun(process.names);
    process.realServers.keep(() => this.#journal.sealed());
  }

  /** The latest incarnation of its host. */
  get process(): RunningProcess {
    return this.#process;
  }

  /** The sessions of this incarnation end with it. */
  runsIn(process: RunningProcess): void {
    this.#process = process;
    process.onEnded(() => {
      this.#hasCrashed = true;
      this.steps++;
    });
  }

  moment(of: 'clients' | 'checks'): Moment {
    const random = this.#random[of];
    return {
      wallMicros: this.#process.ambient.wallMicros() + this.#offsetMicros,
      random: random.int(HALF_OF_RANDOM) * HALF_OF_RANDOM + random.int(HALF_OF_RANDOM),
    };
  }

  /** Calls a method of the relay while simulated time stands still. If that fails, the run ends even if the caller catches the error. */
  ask<Name extends keyof Own & string>(method: Name, ...args: Arguments<Own[Name]>): Result<Own[Name]> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      return loading(() => {
        if (this.#hasCrashed) this.#answerTo(JSON.stringify(['crash']));
        this.#hasCrashed = false;
        return JSON.parse(this.#answerTo(JSON.stringify([method, ...args]))) as Result<Own[Name]>;
      });
    } catch (error) {
      this.#failure = serverError(`${this.#product.maker}() on '${this.#process.platform.node}': ${messageOf(error)}`);
      this.#process.realServers.abort(this.#failure);
      throw this.#failure;
    }
  }

  #answerTo(question: string): string {
    const saved = this.#bridge === undefined && hasSavedAnswers() ? this.#journal.recall(question) : undefined;
    if (saved !== undefined) return saved;
    this.#bridge ??= this.#caughtUp();
    const answer = this.#bridge.ask(question);
    this.#journal.add(question, answer);
    return answer;
  }

  /** A server that has been asked all that the case file has answered. */
  #caughtUp(): Bridge {
    const { name, relayUrl } = this.#product;
    const free = freeBridges.get(name) ?? [];
    freeBridges.set(name, free);
    const bridge = free.shift() ?? new Bridge(relayUrl);
    afterRun(this.#process.names, () => void (bridge.isBroken || free.push(bridge)));

    for (const [question, saved] of this.#journal.exchanges) {
      if (courseOf(bridge.ask(question)) !== courseOf(saved)) throw new Error(HAS_LEFT);
    }
    return bridge;
  }
}
