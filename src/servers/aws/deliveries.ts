/**
 * Decides when a `ReceiveMessage` gets its response, and what faults do to the messages of standard queues. fauxqs would look at each queue
 * every 20 ms, and give messages to clients that have left.
 */
import type net from 'node:net';
import type { RunningProcess } from '../../core/environment.js';
import type { NodeId } from '../../core/ports.js';
import type { Account } from './account.js';
import type { Queue, StoredMessage } from './fauxqs.js';

const WAIT_SECONDS_MAX = 20;

export interface ReceiveInput {
  readonly QueueUrl?: unknown;
  WaitTimeSeconds?: unknown;
  MessageAttributeNames?: unknown;
}

/** Until a delay or a visibility timeout ends. */
function msUntilNext(queue: Queue): number {
  const { delayed, inflight } = queue.inspectMessages();
  const dates = [...delayed.map(({ delayUntil = 0 }) => delayUntil), ...inflight.map(({ visibilityDeadline }) => visibilityDeadline)];
  return dates.reduce((first, date) => Math.min(first, date), Number.POSITIVE_INFINITY) - Date.now();
}

export class Deliveries {
  readonly #account: Account;
  readonly #process: RunningProcess;
  /** The ids of the messages that a fault has delayed or copied, which happens once to each. */
  readonly #disturbed = new Set<string>();

  constructor(account: Account, process: RunningProcess) {
    this.#account = account;
    this.#process = process;
  }

  /** Waits as long as a long poll does, and changes the input so that fauxqs does not wait again. Returns whether the client is still there. */
  async untilReady(input: ReceiveInput, socket: net.Socket, client: NodeId): Promise<boolean> {
    const find = (): Queue | undefined => this.#account.stores.sqsStore.getQueue(String(input.QueueUrl));
    const seconds = Number(input.WaitTimeSeconds ?? find()?.attributes['ReceiveMessageWaitTimeSeconds']);
    // fauxqs rejects it.
    if (!(seconds >= 0 && seconds <= WAIT_SECONDS_MAX)) return true;
    input.WaitTimeSeconds = 0;
    // Without names, SQS returns no attributes, and fauxqs all. No attribute has an empty name.
    if (!Array.isArray(input.MessageAttributeNames) || input.MessageAttributeNames.length === 0) input.MessageAttributeNames = [''];
    const endMs = performance.now() + seconds * 1_000;
    for (let queue = find(); queue !== undefined && socket.writable && !this.#isReady(queue, client); queue = find()) {
      const leftMs = endMs - performance.now();
      if (leftMs <= 0) break;
      await this.#untilChange(Math.max(1, Math.min(leftMs, msUntilNext(queue))));
    }
    return socket.writable;
  }

  #isReady(queue: Queue, client: NodeId): boolean {
    queue.processTimers();
    if (queue.isFifo()) return queue.hasAvailableFifoMessages();
    queue.messages = queue.messages.filter((message) => this.#staysReady(message, queue, client));
    return queue.messages.length > 0;
  }

  #staysReady(message: StoredMessage, queue: Queue, client: NodeId): boolean {
    const verdict = this.#disturbed.has(message.messageId) ? undefined : this.#process.judgeAws(client, 'deliver');
    if (verdict?.kind !== 'delay' && verdict?.kind !== 'duplicate') return true;
    this.#disturbed.add(message.messageId);
    queue.delayedMessages.push({ ...message, delayUntil: Date.now() + Math.ceil(verdict.micros / 1_000) });
    const what = verdict.kind === 'delay' ? 'held back' : 'a copy will be delivered too';
    this.#process.platform.tracer.emit({
      type: 'service',
      service: this.#account.host,
      operation: `a message of ${queue.name}`,
      outcome: what,
    });
    return verdict.kind === 'duplicate';
  }

  /** The test may make the change, so the wait ends in an event of this process. */
  #untilChange(ms: number): Promise<void> {
    const { watchers } = this.#account;
    const { ambient } = this.#process;
    const { promise, resolve } = Promise.withResolvers<void>();
    const timeout = ambient.after(Math.ceil(ms * 1_000), wake);
    function wake(): void {
      watchers.delete(wake);
      timeout.cancel();
      ambient.after(0, resolve);
    }
    watchers.add(wake);
    return promise;
  }
}
