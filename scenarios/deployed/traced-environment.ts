/** Node's environment, in which the events that a `kelpie-node` publishes become events of the trace. */
import type { Ambient } from '../../src/core/ambient.js';
import { Attached } from '../../src/core/attached.js';
import type { Environment } from '../../src/core/environment.js';
import type { Platform } from '../../src/core/ports.js';
import type { ProbeEvent } from '../../src/kelpie/events/probe-events.js';
import { pinnedEnvironment } from '../../src/node/environment.js';
import { eventChannel, type PublishedEvent } from '../../src/real/event-channel.js';
import { running } from '../../src/sim/guard/gate.js';

type Receiver = (published: PublishedEvent) => void;

/** Only of this environment's processes, so that other simulations of the same program keep their traces. */
const receivers = new Attached<Ambient, Receiver>();

eventChannel.subscribe((message) => {
  const ambient = running();
  if (ambient !== undefined) receivers.get(ambient)?.(message as PublishedEvent);
});

function receiverFor({ node: host, tracer }: Platform): Receiver {
  let name = host;
  return ({ node, event, error }) => {
    if (node !== name) tracer.emit({ type: 'probe.replaces', name: node } satisfies ProbeEvent);
    name = node;
    tracer.emit(event, error);
  };
}

export const tracedEnvironment: Environment = {
  ...pinnedEnvironment,
  program(...given) {
    const run = pinnedEnvironment.program(...given);
    return (process) => {
      receivers.set(process.ambient, receiverFor(process.platform));
      return run(process);
    };
  },
};
