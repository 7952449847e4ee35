/** Joins a shared storm, or begins it, with the values of the flags `--queue` and `--queue-name`. */
import type { Gathered } from '../storm/gathered.js';
import type { Plan } from '../storm/plan.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { ownCode } from './code.js';
import { redisAddress } from './redis-address.js';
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

/** The name is part of each key in Redis. In a cluster, the part in braces decides on which node the keys are. */
const NAME = /^(?=.{1,100}$)(?:[\w.-]+|[\w.-]*\{[\w.-]+\}[\w.-]*)$/;

/** Throws UsageError for wrong flags, and when `RedisStorm.join` does. */
export async function joinStorm(
  queue: string,
  name: string,
  { plan, project, batch, gathered, signal }: JoinOptions,
): Promise<SharedStorm> {
  if (!NAME.test(name)) throw new UsageError(`--queue-name '${name}' is not a valid name; use up to 100 letters, digits, '-', '_' and '.'`);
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
