/** A stranger sends copies of the nodes' own messages, each with a value of the wrong type in one field. So it knows every kind of message. */
import type { Micros, NodeId, Random } from '../../../src/core/ports.js';
import { isObject } from '../../../src/core/values.js';
import { INVOKE } from '../../../src/kelpie/calls/call-messages.js';
import type { ProbeEvent } from '../../../src/kelpie/events/probe-events.js';
import { fromUtf8, utf8 } from '../../../src/kelpie/values/json.js';
import { kelpieTopicOf } from '../../shared/builders/kelpie-system.js';
import type { TroublePart } from '../parts.js';

type Fields = Record<string, unknown>;

const COPIES_OF_KIND_MAX = 8;

/** Those with a type to get wrong. Any value is a correct payload, and flags and empty strings are read leniently. */
function placesIn(fields: Fields, path: string): readonly { readonly holder: Fields; readonly name: string; readonly path: string }[] {
  return Object.entries(fields).flatMap(([name, value]) => {
    if (name === 'payload' || typeof value === 'boolean' || value === null || value === '') return [];
    return [{ holder: fields, name, path: path + name }, ...(isObject(value) ? placesIn(value as Fields, `${path}${name}.`) : [])];
  });
}

const wrongFor = (random: Random, value: unknown): unknown =>
  random.pick<unknown>(typeof value === 'number' ? ['1', 0.5, null] : [7, null]);

export const malformedMessages: TroublePart<{ readonly watchMicros: Micros }> = {
  name: 'malformed messages',
  share: 2,
  draw: (_random, _nodes, chaosMicros) => ({ watchMicros: chaosMicros }),
  async perform({ cluster, clock, random, tracer, transport, begin }, { watchMicros }) {
    const incarnation = random.between(1, 2 ** 30);
    const copies = new Map<string | undefined, number>();
    let sent = 0;
    const sendCopy = (to: NodeId, text: string): void => {
      if (++sent === 1) begin('sends malformed messages', ['malformed-message']);
      const message = JSON.parse(text) as Fields; // a node has sent it
      const request = message['k'] === INVOKE ? `stranger-${incarnation}-${sent}` : null;
      Object.assign(message, { i: incarnation, n: message['n'] === 0 ? 0 : sent });
      if (request !== null) Object.assign(message['b'] as Fields, { request });
      const { holder, name, path } = random.pick(placesIn(message, ''));
      holder[name] = wrongFor(random, holder[name]);
      tracer.emit({ type: 'probe.malformed', to, field: path, request } satisfies ProbeEvent);
      transport.send(to, utf8(JSON.stringify(message)));
    };
    const watch = (to: NodeId, bytes: Uint8Array): void => {
      const kind = kelpieTopicOf(bytes);
      const before = copies.get(kind) ?? 0;
      if (before >= COPIES_OF_KIND_MAX || !cluster.roster.nodes.includes(to)) return;
      copies.set(kind, before + 1);
      const text = fromUtf8(bytes);
      // The timer moves from the process of the node to that of the operator.
      clock.after(0, () => sendCopy(to, text));
    };
    cluster.messageWatchers.add(watch);
    await clock.sleep(watchMicros);
    cluster.messageWatchers.delete(watch);
    await clock.sleep(1);
  },
};
