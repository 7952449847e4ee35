/** Joins a shared storm, or begins it, with the values of the flags `--queue` and `--queue-name`. */
import type { Gathered } from '../storm/gathered.js';
import type { Plan } from '../storm/plan.js';
import { ownCode } from '../queue/code.js';
import { checkQueueName, redisAddress } from '../queue/redis-address.js';
import { RedisStorm } from './redis-storm.js';
import type { SharedStorm } from './shared-storm.js';

export interface JoinOptions {
  readonly plan: Plan;
  /** The directory of the user's project. Undefined for built-in scenarios. */
  readonly project: string | undefined;
  /** Positions in a batch, if this machine begins the storm. */
  readonly batch: number;
  /** Collects the results of all machines. */
  readonly gathered: Gathered;
  /** Ends every wait. */
  readonly signal: AbortSignal;
}

/** Throws UsageError for wrong flags, and when `RedisStorm.join` does. */
export async function joinStorm(
  queue: string,
  name: string,
  { plan, project, batch, gathered, signal }: JoinOptions,
): Promise<SharedStorm> {
  checkQueueName(name);
  const address = redisAddress(queue);
  return RedisStorm.join({
    address,
    name,
    plan,
    code: await ownCode(project),
    batch,
    done: gathered.done,
    onBatch: ({ machine, results, visits }) => gathered.add(results, visits, machine),
    signal,
  });
}
