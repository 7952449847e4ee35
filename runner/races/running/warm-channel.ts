/** How the search talks to a warm run. The thread blocks between two trials, so simulated time stands still. */
import { randomUUID } from 'node:crypto';
import { BroadcastChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads';
import type { Plan } from '../../../src/races/plan.js';
import type { NextPlan, Observed, WarmPlayed } from '../../../src/races/scenario.js';
import { adoptInputs, type RealInputs, takeInputs } from '../../../src/node/real-inputs.js';

export interface ChannelAddress {
  readonly name: string;
  /** Counts the messages of the search. */
  readonly posted: Int32Array;
}

interface Posted {
  readonly played: WarmPlayed;
  readonly inputs: RealInputs;
}

/** The end in the worker thread. */
export function answerOn({ name, posted }: ChannelAddress): { readonly next: NextPlan; close(): void } {
  const channel = new BroadcastChannel(name);
  let received = 0;
  return {
    next(played) {
      channel.postMessage({ played, inputs: takeInputs() } satisfies Posted);
      while (Atomics.load(posted, 0) === received) Atomics.wait(posted, 0, received);
      received++;
      return (receiveMessageOnPort(channel as unknown as MessagePort)?.message ?? undefined) as Plan | undefined;
    },
    close: () => channel.close(),
  };
}

export type Warm = Pick<WarmRun, 'result' | 'play' | 'end'>;

/** The end in the search. Each method returns undefined if the run has ended. */
export class WarmRun {
  readonly #address: ChannelAddress = { name: randomUUID(), posted: new Int32Array(new SharedArrayBuffer(4)) };
  readonly #channel = new BroadcastChannel(this.#address.name);
  readonly #ended: Promise<Observed>;
  #hasEnded = false;
  #deliver: (played: WarmPlayed | undefined) => void = () => undefined;

  /** @param run makes the run on a thread that answers at this address */
  constructor(run: (address: ChannelAddress) => Promise<Observed>) {
    this.#channel.onmessage = (event) => {
      const { played, inputs } = (event as MessageEvent).data as Posted;
      adoptInputs(inputs);
      this.#deliver(played);
    };
    this.#ended = run(this.#address).finally(() => {
      this.#hasEnded = true;
      this.#channel.close();
      this.#deliver(undefined);
    });
    // The next method throws it.
    this.#ended.catch(() => undefined);
  }

  /** The first result comes without a plan, when the service has started. */
  async result(): Promise<WarmPlayed | undefined> {
    const played = this.#hasEnded ? undefined : await new Promise<WarmPlayed | undefined>((resolve) => (this.#deliver = resolve));
    if (played === undefined) await this.#ended;
    return played;
  }

  play(plan: Plan): Promise<WarmPlayed | undefined> {
    this.#post(plan);
    return this.result();
  }

  end(): Promise<Observed> {
    this.#post(null);
    return this.#ended;
  }

  #post(plan: Plan | null): void {
    if (this.#hasEnded) return;
    this.#channel.postMessage(plan);
    Atomics.add(this.#address.posted, 0, 1);
    Atomics.notify(this.#address.posted, 0);
  }
}
