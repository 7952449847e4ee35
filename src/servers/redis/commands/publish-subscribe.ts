/** Channels and patterns. Messages reach those that listen now, and nobody later. */
import { type Call, command, type Commands, container, WAITING } from '../command.js';
import { glob } from '../glob.js';
import type { Reply } from '../reply.js';

type Subscriptions = 'channels' | 'patterns';

/** Answers with one message for each name. */
const change =
  (name: string, kind: Subscriptions, isAdding: boolean) =>
  ({ args, session }: Call): typeof WAITING => {
    const subscriptions = session[kind];
    const given = args.left > 0 ? args.rest() : [...subscriptions];
    for (const one of given.length > 0 ? given : [null]) {
      if (one !== null && isAdding) subscriptions.add(one);
      else if (one !== null) subscriptions.delete(one);
      session.answer({ push: [name, one, session.channels.size + session.patterns.size] });
    }
    return WAITING;
  };

const inspecting = container({
  CHANNELS: command(-2, ({ args, state }) => {
    const matches = args.left > 0 ? glob(args.next()) : () => true;
    return [...new Set([...state.sessions].flatMap((session) => [...session.channels]))].filter(matches);
  }),
  NUMSUB: command(-2, ({ args, state }) =>
    args.rest().flatMap((channel): Reply[] => [channel, [...state.sessions].filter((session) => session.channels.has(channel)).length]),
  ),
  NUMPAT: command(2, ({ state }) => new Set([...state.sessions].flatMap((session) => [...session.patterns])).size),
});

export const publishSubscribe: Commands = {
  SUBSCRIBE: command(-2, change('subscribe', 'channels', true)),
  UNSUBSCRIBE: command(-1, change('unsubscribe', 'channels', false)),
  PSUBSCRIBE: command(-2, change('psubscribe', 'patterns', true)),
  PUNSUBSCRIBE: command(-1, change('punsubscribe', 'patterns', false)),
  PUBLISH: command(3, ({ args, state }) => state.publish(args.next(), args.next())),
  PUBSUB: inspecting,
};
