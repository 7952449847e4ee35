import { sandboxesContract } from '../../fixtures/sandboxes-contract.js';
import type { Sandboxes } from '../../core/ports.js';
import { inOneIncarnation, Rig } from '../disk/fixtures/rig.js';
import { SimSandboxes } from './sandboxes.js';

sandboxesContract('simulated sandboxes', async () => {
  const rig = new Rig();
  const simulated = new SimSandboxes(rig.kernel, 'n1');
  let attached: Sandboxes | undefined;
  const port = (): Sandboxes => {
    if (attached === undefined) throw new Error('sandboxes exist only while a program runs');
    return attached;
  };
  return {
    sandboxes: {
      host: () => port().host(),
      create: (files) => port().create(files),
      list: () => port().list(),
      destroy: (id) => port().destroy(id),
    },
    run: (body) =>
      inOneIncarnation(rig, (_, process) => {
        attached = simulated.attach(process);
        return body();
      }),
    close: async () => undefined,
  };
});
