/** The first module in a thread of a watched pool. It loads the workers through the compile cache. */
import { useCompileCache } from '../files/compile-cache.js';

useCompileCache();

export interface PoolTask {
  /** The URL of the module whose default export takes the order. */
  readonly worker: string;
  readonly order: object;
}

export default async function runTask({ worker, order }: PoolTask): Promise<unknown> {
  const { default: take } = (await import(worker)) as { readonly default: (order: object) => unknown };
  return take(order);
}
