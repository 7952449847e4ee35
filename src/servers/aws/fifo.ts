/**
 * SQS returns as many messages of one group as fit into a response, so a consumer that handles a batch in parallel loses their order. fauxqs
 * returns one, which would hide that bug.
 */
import type { Queue, StoredMessage } from './fauxqs.js';

const bySequence = (a: StoredMessage, b: StoredMessage): number => Number(a.sequenceNumber) - Number(b.sequenceNumber);

/** Changes the queue, and returns it. */
export function deliverWholeGroups(queue: Queue): Queue {
  if (!queue.isFifo()) return queue;
  const takeNext = queue.dequeue.bind(queue, 1);
  const dequeue: Queue['dequeue'] = (count, ...rest) => {
    queue.processTimers();
    // Each message that comes back is put first.
    for (const group of queue.fifoMessages.values()) group.sort(bySequence);
    const taken: ReturnType<Queue['dequeue']> = [];
    const counts = new Map<string, number>();
    while (taken.length < count) {
      const [next] = takeNext(...rest);
      const group = queue.inflightMessages.get(next?.ReceiptHandle ?? '')?.message.messageGroupId;
      if (next === undefined || group === undefined) break;
      // With a visibility timeout of 0, it would come back within this response.
      if (Number(rest[0] ?? queue.attributes['VisibilityTimeout']) === 0) return [next];
      taken.push(next);
      counts.set(group, (counts.get(group) ?? 0) + 1);
      queue.fifoLockedGroups.delete(group);
    }
    for (const [group, inFlight] of counts) queue.fifoLockedGroups.set(group, inFlight);
    return taken;
  };
  return Object.assign(queue, { dequeue });
}
