/**
 * cockatiel 4.0.0: a queued call is rejected.
 *
 * The documentation says that a bulkhead runs a call, queues it "and returns its results when it runs", or rejects it when both limits
 * are exceeded. A queued call leaves the queue a microtask before it runs. When other calls take the free slot and the place in the queue
 * in between, the call that had been queued is rejected.
 *
 * It prints:
 *   running
 *   Bulkhead capacity exceeded (0/1 execution slots, 0/1 available)
 *   came later
 *   came later
 */
import { bulkhead } from 'cockatiel';

const policy = bulkhead(1, 1);
const event = Promise.resolve('running');
const work = async () => 'came later';
const calls = [policy.execute(() => event), policy.execute(async () => 'queued')];
void event.then(() => calls.push(policy.execute(work), policy.execute(work)));
await event;
for (const { value, reason } of await Promise.allSettled(calls)) console.log(value ?? reason.message);
