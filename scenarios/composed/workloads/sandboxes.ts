/** Clients append to files in sandboxes, and an operator teleports those. */
import type { BoxOperation } from '../../shared/workloads/cluster-workload.js';
import { numbered } from '../../shared/workloads/draw-operations.js';
import { SandboxClient } from '../../shared/workloads/sandbox-client.js';
import type { WorkloadPart } from '../parts.js';
import { drawInRounds, performInTime } from './moments.js';

const BOXES = numbered('s', 2);

export const sandboxes: WorkloadPart<BoxOperation> = {
  name: 'sandboxes',
  kinds: ['append', 'teleport'],
  draw: (random, sizes) =>
    drawInRounds(random, sizes, 4, (own, slot): BoxOperation => {
      const box = own.pick(BOXES.slice(0, sizes.actorsMax));
      return own.chance(1, 4)
        ? { ...slot, box, kind: 'teleport', to: own.pick(numbered('n', sizes.nodes)) }
        : { ...slot, box, kind: 'append', wasm: own.chance(1, 4) };
    }),
  async setUp(user) {
    await Promise.all(BOXES.map((box) => new SandboxClient(user).begin(box, 0)));
  },
  perform: (user, operations) => performInTime(user, operations, (operation) => new SandboxClient(user).perform(operation)),
  finish: (user) => new SandboxClient(user).finish(BOXES),
  async readBack(user) {
    await Promise.all(BOXES.map((box) => new SandboxClient(user).probe(box)));
  },
};
