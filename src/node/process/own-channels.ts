/** `node:diagnostics_channel` for one process. Channels are Node's, which publishes to them too. Subscribers are there only while their process runs. */
import type { AsyncLocalStorage } from 'node:async_hooks';
import channels, { type Channel, type ChannelListener } from 'node:diagnostics_channel';

/** Node has no function that lists who listens. */
interface Inside {
  readonly _subscribers?: readonly ChannelListener[];
  readonly _stores?: ReadonlyMap<AsyncLocalStorage<unknown>, (context: unknown) => unknown>;
}

interface Listening {
  readonly subscribers: readonly ChannelListener[];
  readonly stores: readonly (readonly [AsyncLocalStorage<unknown>, (context: unknown) => unknown])[];
}

const NOBODY: Listening = { subscribers: [], stores: [] };
const PHASES = ['start', 'end', 'asyncStart', 'asyncEnd', 'error'] as const;

function listening(channel: Channel): Listening {
  const { _subscribers: subscribers = [], _stores: stores = [] } = channel as Inside;
  return channel.hasSubscribers ? { subscribers: [...subscribers], stores: [...stores] } : NOBODY;
}

export class OwnChannels {
  /** The channels that the process knows, with those who listened before it did. */
  readonly #known = new Map<Channel, { readonly others: Listening; own: Listening }>();

  module(): object {
    const know = (channel: Channel): Channel => {
      if (!this.#known.has(channel)) this.#known.set(channel, { others: listening(channel), own: NOBODY });
      return channel;
    };
    return {
      ...channels,
      channel: (name: string | symbol) => know(channels.channel(name)),
      subscribe: (name: string | symbol, listener: ChannelListener) => know(channels.channel(name)).subscribe(listener),
      tracingChannel: (name: string) => {
        const tracing = channels.tracingChannel(name);
        for (const phase of PHASES) know(tracing[phase]);
        return tracing;
      },
    };
  }

  enter(): void {
    for (const [channel, { own }] of this.#known) {
      for (const subscriber of own.subscribers) channel.subscribe(subscriber);
      for (const [store, transform] of own.stores) channel.bindStore(store, transform);
    }
  }

  leave(): void {
    for (const [channel, state] of this.#known) {
      const now = listening(channel);
      state.own = now;
      if (now === NOBODY) continue;
      state.own = {
        subscribers: now.subscribers.filter((one) => !state.others.subscribers.includes(one)),
        stores: now.stores.filter(([store]) => !state.others.stores.some(([other]) => other === store)),
      };
      for (const subscriber of state.own.subscribers) channel.unsubscribe(subscriber);
      for (const [store] of state.own.stores) channel.unbindStore(store);
    }
  }
}
