/**
 * Makes a scenario with notebooks. Clients append notes and read them; after healing one more note is appended and all notebooks are read.
 * The options say what else nodes run, what clients do and when, and which coverage goals that should reach.
 */
import type { Micros, Platform, Random } from '../../../src/core/ports.js';
import type { Workload } from '../../../src/core/run.js';
import { type KelpieScenarioOptions, kelpieScenario } from './kelpie-scenario.js';
import { allInvariantsExcept, type KelpieProgram } from './kelpie-system.js';
import { notebookActors } from '../workloads/notebook-actors.js';
import { drawNoteOrRead, NotebookClient, type NotebookOperation } from '../workloads/notebook-client.js';
import type { Scenario, Stage } from '../../../src/core/scenario.js';
import { drawOperations, pickHot, evenMoments } from '../workloads/draw-operations.js';

type Design<Sizes extends Workload> = KelpieScenarioOptions<Sizes, NotebookOperation, NotebookClient>;

export interface NotebookScenarioOptions<Sizes extends Workload>
  extends Omit<Design<Sizes>, 'invariants' | 'program' | 'openClient' | 'setUp' | 'verify'> {
  /** The notebooks, as `namespace:id`, in the order in which they are read at the end. */
  readonly books: readonly string[] | ((workload: Sizes) => readonly string[]);
  /** Every notebook gets a first note before the chaos phase. Otherwise the first drawn operation creates it. */
  readonly writtenInSetUp?: true;
  /** How many notebooks are read back at once; 1 when absent. The nodes must have room for so many. */
  readonly readAtOnce?: number;
  /** What nodes run besides notebooks, and their settings. */
  program?(platform: Platform, stage: Stage & { readonly workload: Sizes }): Partial<KelpieProgram>;
}

export function notebookScenario<Sizes extends Workload>(design: NotebookScenarioOptions<Sizes>): Scenario {
  const { books, writtenInSetUp, readAtOnce = 1, program, ...rest } = design;
  const booksOf = typeof books === 'function' ? books : (): readonly string[] => books;
  return kelpieScenario<Sizes, NotebookOperation, NotebookClient>({
    ...rest,
    // Notebooks have no money to conserve.
    invariants: allInvariantsExcept('conservation'),
    program: (platform, stage) => ({ actors: notebookActors(platform.clock), ...program?.(platform, stage) }),
    openClient: (context, { knobs }) => new NotebookClient(context, knobs['callDepth']),
    ...(writtenInSetUp === undefined
      ? {}
      : {
          async setUp(user, workload) {
            for (const book of booksOf(workload)) await user.writeFirstNote(book);
          },
        }),
    async verify(user, workload) {
      const unread = [...booksOf(workload)];
      await user.probe(unread[0]);
      const read = async (): Promise<void> => {
        for (let book = unread.shift(); book !== undefined; book = unread.shift()) await user.readUntilAnswered(book);
      };
      await (readAtOnce === 1 ? read() : Promise.all(Array.from({ length: readAtOnce }, read)));
    },
  });
}

/** Operations spread evenly over the chaos phase, half of them on the first notebook, so that some call waits whenever a node fails. */
export function drawSteadyUse(
  random: Random,
  chaosMicros: Micros,
  { clients, books, readsBelow }: { readonly clients: number; readonly books: readonly string[]; readonly readsBelow: number },
): Workload & { readonly operations: readonly NotebookOperation[] } {
  const size = random.fork('sizes');
  const nodes = size.between(3, 5);
  const moments = evenMoments(size.between(12, 24), chaosMicros);
  const operations = drawOperations(random, clients, moments, (own, slot) => drawNoteOrRead(own, slot, pickHot(own, books), readsBelow));
  return { nodes, clients, operations };
}
