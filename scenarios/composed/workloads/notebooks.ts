/** Clients append notes in every way, through chains of calls too. In some seeds there are more notebooks than one transaction claims. */
import type { Random } from '../../../src/core/ports.js';
import { SECOND } from '../../../src/core/time.js';
import { numbered, type OperationSlot, pickHot } from '../../shared/workloads/draw-operations.js';
import { drawNoteOrRead, NotebookClient, type NotebookOperation } from '../../shared/workloads/notebook-client.js';
import { TIMED_CALLS_MAX } from '../../shared/programs/bulk-operations.js';
import type { Sizes, User, WorkloadPart } from '../parts.js';
import { drawInRounds, performInTime } from './moments.js';

type Note = { readonly kind: 'note'; readonly what: NotebookOperation['kind'] };
/** The kinds of notebooks are also those of other workloads. */
type NoteOperation = OperationSlot & Note & { readonly books?: readonly string[]; readonly book?: string };

const IDS = numbered('b', 3);
const BOOKS = [...IDS.map((id) => `notebook:${id}`), 'diary:d1'];
const CROWDS = [4, 4, 4, 4, 4, 4, 4, 12, 12, 12, 12, 12, 40, 40, 40, 260] as const;
const WHOLE_CROWD_MAX = 12;

function drawNote(random: Random, slot: OperationSlot, { nodes, actorsMax }: Sizes): NotebookOperation {
  const book = pickHot(random, BOOKS.slice(0, actorsMax));
  const micros = random.pick([SECOND / 10, SECOND, 6 * SECOND]);
  return random.pick<NotebookOperation>([
    drawNoteOrRead(random, slot, book, 3),
    drawNoteOrRead(random, slot, book, 3),
    { ...slot, kind: 'jot', book },
    { ...slot, kind: 'ponder', book, micros },
    { ...slot, kind: random.pick(['insist', 'resend'] as const), book, micros: Math.min(micros, SECOND) },
    { ...slot, kind: 'repeat', book, times: 2 },
    { ...slot, kind: 'burst', book, times: random.between(2, 5), reads: 1 },
    { ...slot, kind: 'spoil', book, how: random.pick(['refuse', 'panic'] as const) },
    // In one order, so that two chains never wait for each other.
    { ...slot, kind: 'relay', path: IDS.slice(random.int(2)) },
    { ...slot, kind: 'migrate', book, to: random.pick(numbered('n', nodes)) },
    { ...slot, kind: 'migrate', book, to: random.pick(numbered('n', nodes)) },
  ]);
}

/** Of a large crowd, only the first and the last are read back, which are in different batches. `durable-on-success` is then undecided. */
const sampleOf = (books: readonly string[]): readonly string[] =>
  books.length <= WHOLE_CROWD_MAX ? books : [...books.slice(0, 1), ...books.slice(-1)];

const asNote = (operation: NotebookOperation): NoteOperation => ({ ...operation, kind: 'note', what: operation.kind });
const clientOf = (user: User): NotebookClient => new NotebookClient(user, user.stage.knobs['callDepth']);

export const notebooks: WorkloadPart<NoteOperation> = {
  name: 'notebooks',
  kinds: ['note'],
  optionsFor: (all) => (all.some(({ books = [] }) => books.length > TIMED_CALLS_MAX) ? { timeInCallbacks: false } : {}),
  draw(random, sizes) {
    const own = random.fork('crowd');
    const slot = { op: 'crowd', client: 1, atMicros: own.int(sizes.workMicros), deadlineMicros: 10 * SECOND };
    const crowd: NotebookOperation = { ...slot, kind: 'round', books: numbered('notebook:c', own.pick(CROWDS)) };
    return [...drawInRounds(random, sizes, 8, (one, at) => drawNote(one, at, sizes)), crowd].map(asNote);
  },
  perform: (user, operations) =>
    performInTime(
      user,
      operations,
      ({ what, ...fields }) => clientOf(user).perform({ ...fields, kind: what } as NotebookOperation), // `asNote` made it
    ),
  async readBack(user, all) {
    const client = clientOf(user);
    const ofCrowds = all.flatMap(({ books = [] }) => sampleOf(books));
    await client.probe(BOOKS[0]);
    await Promise.all([...BOOKS, ...ofCrowds].map((book) => client.readUntilAnswered(book)));
  },
};
