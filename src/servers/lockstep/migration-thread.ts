/** The thread of `migration.ts`. */
import { workerData } from 'node:worker_threads';
import { currentProcess } from '../../node/process/current-process.js';
import type { ProgramOrder } from '../schema/program.js';
import { runProgram, SETUP_OFFSET_MICROS } from '../schema/run-program.js';
import { Lockstep } from './lockstep.js';
import type { MigrationData } from './migration.js';
import type { Product } from './product.js';
import { Sessions } from './sessions.js';

const LASTING_CAVEATS = /\/(?:events|accounts|inner-timeout)$/;

const order = workerData as ProgramOrder & { readonly productUrl: string };

await runProgram<MigrationData>(order, async () => {
  const { product } = (await import(order.productUrl)) as { readonly product: Product };
  let lockstep: Lockstep | undefined;
  return {
    serve() {
      const running = currentProcess(`${product.maker}()`);
      lockstep = new Lockstep(product, running, SETUP_OFFSET_MICROS);
      lockstep.ask('begin', { scripts: [] });
      new Sessions(product, lockstep, running).listen(order.port);
    },
    data: (caveats) => ({
      image: lockstep?.ask('image'),
      // The others are about the run of the program, and not about what it leaves.
      caveats: caveats.filter(({ id }) => LASTING_CAVEATS.test(id)),
    }),
  };
});
