/** Generated actors, which the reference model judges. */
import { performOnSchedule } from '../../shared/builders/kelpie-system.js';
import { drawProgramOperations } from '../../shared/programs/generate.js';
import { PROGRAM_KINDS, type ProgramOperation } from '../../shared/programs/operations.js';
import { ProgramClient } from '../../shared/programs/program-client.js';
import { optionsForBulk } from '../../shared/programs/bulk-operations.js';
import type { User, WorkloadPart } from '../parts.js';

/** Its clients do not wait for responses, so their calls overlap sooner than others. */
const WORK_MAX = 4;

const clientOf = (user: User): ProgramClient => new ProgramClient(user, user.stage.hosts);

export const programs: WorkloadPart<ProgramOperation> = {
  name: 'generated actors',
  kinds: PROGRAM_KINDS,
  optionsFor: (operations) => optionsForBulk({ operations }),
  draw: (random, { nodes, clients, rounds, workMicros, work }) =>
    drawProgramOperations(random, {
      nodes,
      clients: Array.from({ length: clients }, (_, before) => before + 1),
      chaosMicros: workMicros,
      operations: 12 * rounds * Math.min(work, WORK_MAX),
      features: { limits: 'never', finishing: 'always' },
    }),
  // A client does not wait for a response before its next call, or one actor that hangs would end the workload.
  async perform(user, operations) {
    const open: Promise<void>[] = [];
    await performOnSchedule(user.platform, operations, async (operation) => void open.push(clientOf(user).perform(operation)));
    await Promise.all(open);
  },
  finish: (user, all) => clientOf(user).finish(all),
  readBack: (user, all) => clientOf(user).readBack(all),
};
