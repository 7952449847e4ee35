/** The known bugs of the routing and admission of calls, and the stop of a node. */
import type { KelpieBug } from './bug.js';

export const callBugs: readonly KelpieBug[] = [
  /**
   * A call that its actor's node does not answer is sent to the same node again and again, instead of looking up who holds the actor now. The
   * retries are limited, but no caller waits that long.
   */
  {
    id: 'dead-owner-forward',
    summary: 'Calls are sent again and again to a node that does not respond',
    violates: 'routes-have-a-cause',
    scenarios: ['forwarding', 'agent-crud', 'agent-calls'],
    edits: [
      { file: 'calls/routed-call.ts', original: 'let failed = 0;', replacement: 'let failed = 0, sameNode;' },
      {
        file: 'calls/routed-call.ts',
        original: 'await this.#deliver(call);',
        replacement: "sameNode === undefined ? await this.#deliver(call) : { kind: 'elsewhere', node: sameNode, place: false };",
      },
      {
        file: 'calls/routed-call.ts',
        original: 'failed += 1;',
        replacement: 'failed += 1; sameNode = delivery.node; if (failed < 100) continue;',
      },
    ],
  },
  /** The limit of pending calls is compared with a count that is updated only when a call ends, so any number of concurrent calls pass. */
  {
    id: 'pending-unbounded',
    summary: 'Concurrent calls exceed the limit of pending calls',
    violates: 'bounded-queues',
    scenarios: ['backpressure'],
    edits: [
      {
        file: 'calls/intake.ts',
        original: 'export class Admission extends Places<ActorKey> {}',
        replacement: `
          export class Admission {
            #max;
            #pending = new Map();
            #known = new Map();
            size = 0;
            constructor(max) {
              this.#max = max;
            }
            enter(actor) {
              if ((this.#known.get(actor) ?? 0) >= this.#max) return undefined;
              return this.#pending.set(actor, (this.#pending.get(actor) ?? 0) + 1).get(actor);
            }
            leave(actor) {
              this.#known.set(actor, this.#pending.set(actor, this.#pending.get(actor) - 1).get(actor));
            }
          }`,
      },
    ],
  },
  /** Calls with one id that are open together get the same object as their result, so a caller on the node can change what the others get. */
  {
    id: 'shared-result',
    summary: 'Callers that have joined one request share the object of its result',
    violates: 'actors-follow-the-model',
    scenarios: ['generated-actors', 'generated-faults'],
    edits: [
      {
        file: 'calls/call.ts',
        original: "{ kind: 'answer', answer: { ...delivery.answer, result: copyOf(delivery.answer.result) } }",
        replacement: 'delivery',
      },
    ],
  },
  /**
   * A shutdown waits until no call is open, but does not stop accepting calls. A call that arrives while the node releases its actors is
   * accepted and never answered.
   */
  {
    id: 'shutdown-race',
    summary: 'A call that arrives during a shutdown is accepted but never gets a response',
    violates: 'closed-intake',
    scenarios: ['failing-nodes', 'shutdown-restart'],
    edits: [
      { file: 'calls/intake.ts', original: 'this.#closed = true;', replacement: '' },
      { file: 'calls/intake.ts', original: 'this.#open > 0 || !this.#closed', replacement: 'this.#open > 0' },
    ],
  },
  /**
   * A stop request wakes the code that waits for it and is not stored. A request that arrives before anything waits is lost, and the node
   * keeps running.
   */
  {
    id: 'shutdown-signal-missed',
    summary: 'A stop request is lost when it arrives too early',
    violates: 'stops-in-time',
    edits: [
      { file: 'primitives/stop-signal.ts', original: 'this.#raised = true;', replacement: 'this.#raised ||= this.#waiters.length > 0;' },
    ],
  },
  /** A node stops gracefully without a word, so its peers go on sending calls to it. */
  {
    id: 'silent-departure',
    summary: 'Calls wait for a node that has stopped gracefully',
    violates: 'as-good-as-before',
    scenarios: ['ordinary-days'],
    edits: [
      { file: 'node.ts', original: 'this.#rpc.notifyAll(STOPPING, incarnation);', replacement: '' },
      { file: 'node.ts', original: 'this.#rpc.notifyAll(CLOSED, incarnation);', replacement: '' },
    ],
  },
];
