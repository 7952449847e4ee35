/**
 * `--queue`: the machines take the trials of each round in batches, and tell each other which have passed. Each machine then plays the others
 * again, in their order. So all arrive at the same findings and have their cases, and no data of the service goes to Redis.
 */
import { z } from 'zod';
import { storedData } from '../../../reports/credentials.js';
import { restored } from '../../../src/core/secrets/references.js';
import type { PlannedTrial } from '../../../src/races/trials/planned-trial.js';
import { expiryAfter } from '../../campaigns/queue/terms.js';
import { type QueuePlace, RedisQueue, type Task, type Wording } from '../../campaigns/queue/redis-queue.js';
import { keyOf } from '../findings.js';
import { Lane } from '../running/lane.js';
import { chunksOf, runAll } from '../search/scopes.js';
import type { TrialSummary } from '../search/trial-runner.js';
import { behaviorOf, digestOfData, firstDifference, type Identity, SAME_SEARCH } from './identity.js';
import type { PlannedRound, Share } from './share.js';

/** Each batch ends with a check of the app's memory, and a lost one is played again. */
const BATCH_SIZE = 8;
const FORMAT = 'kelpie-dst-shared-races';
const WORDING: Wording = {
  noun: 'search',
  afterDeletion: 'the same command begins it again',
  afterLostResults: 'the same command plays those trials again',
  afterFailure: 'repeat the command',
};

const STRINGS = z.array(z.string());
const HEADER = z.strictObject({
  format: z.literal(FORMAT),
  identity: z.record(z.string(), z.string()),
  begunBy: z.string(),
  expiresAt: z.int(),
});
const PASSED = z.object({
  counts: STRINGS,
  untested: STRINGS,
  participants: z.array(z.tuple([z.string(), z.string()]).readonly()).exactOptional(),
  notTried: STRINGS,
  excuses: z.array(z.object({ what: z.string(), why: z.string() })),
});
const ENTRY = z.strictObject({
  batch: z.string(),
  /** For each trial. Null for one that every machine must play. */
  results: z.array(PASSED.nullable()),
  /** For each trial, whether it has raised a suspicion. */
  suspected: z.array(z.boolean()),
  caveats: z.array(z.object({ id: z.string(), text: z.string() })),
  /** Digests of the patterns of `ignore` and `bestEffort` that its machine has not seen match. */
  unmatched: STRINGS,
});

type Entry = z.infer<typeof ENTRY>;
/** By the names of their jobs. */
type Batches = ReadonlyMap<string, readonly PlannedTrial[]>;

const passedOf = ({ suspicions, leads, ...passed }: TrialSummary): Entry['results'][number] =>
  suspicions.length + leads.length > 0 ? null : passed;

export class QueuedSearch implements Share {
  readonly fraction = 1;
  readonly #queue: RedisQueue;
  readonly #workers: number;
  /** By batch. The first counts, even if a lost lease has led to a second. */
  readonly #entries = new Map<string, Entry>();
  readonly #suspected = new Set<PlannedTrial>();
  #onEntry: (entry: Entry) => void = () => undefined;

  private constructor(queue: RedisQueue, workers: number) {
    this.#queue = queue;
    this.#workers = workers;
  }

  /** Joins the search with this name, or begins it. Throws UsageError if the server cannot be used, or has something else under the name. */
  static async join(place: QueuePlace, identity: Identity, workers: number): Promise<QueuedSearch> {
    const queue = await RedisQueue.connect(place, WORDING);
    const search = new QueuedSearch(queue, workers);
    await queue.begin({
      create: (nowSeconds) => ({
        format: FORMAT,
        identity: storedData(identity),
        begunBy: queue.machine,
        expiresAt: expiryAfter(nowSeconds),
      }),
      parse: (data) => HEADER.safeParse(data).data,
      differenceOf(header) {
        const name = firstDifference(header.identity, storedData(identity));
        if (name === undefined) return undefined;
        return { name, there: header.identity[name] ?? '', here: identity[name] ?? '', remedy: SAME_SEARCH };
      },
      accept: (data) => search.#accept(data),
    });
    return search;
  }

  /** Aborts with a UsageError when the connection is lost. */
  get lost(): AbortSignal {
    return this.#queue.lost;
  }

  async select(round: PlannedRound): Promise<readonly PlannedTrial[]> {
    await this.#checkPlan(round);
    if (round.plannedTrials.length === 0) return [];
    const batches: Batches = new Map(chunksOf(round.plannedTrials, BATCH_SIZE).map((batch, at) => [`batch-${round.nth}-${at}`, batch]));
    this.#onEntry = (entry) => void (batches.has(entry.batch) && this.#count(entry, round));
    for (const entry of this.#entries.values()) this.#onEntry(entry);

    await this.#queue.sync();
    await this.#queue.enqueue(this.#missing(batches));
    // What the search's own lane sees must not depend on the batches that this machine gets.
    await round.lane.rest();
    await Promise.all(Array.from({ length: this.#workers }, () => this.#work(batches, round)));
    const trialsWith = (test: (entry: Entry | undefined, at: number) => boolean): readonly PlannedTrial[] =>
      [...batches].flatMap(([name, batch]) => batch.filter((_one, at) => test(this.#entries.get(name), at)));
    for (const planned of trialsWith((entry, at) => entry?.suspected[at] === true)) this.#suspected.add(planned);
    return trialsWith((entry, at) => !entry?.results[at]);
  }

  isSuspected(planned: PlannedTrial): boolean {
    return this.#suspected.has(planned);
  }

  /** Gives its batches back. Never rejects. */
  leave(): Promise<void> {
    return this.#queue.leave();
  }

  #accept(data: unknown): boolean {
    const entry = restored(ENTRY.safeParse(data).data);
    if (entry === undefined) return false;
    if (this.#entries.has(entry.batch)) return true;
    this.#entries.set(entry.batch, entry);
    this.#onEntry(entry);
    return true;
  }

  #count({ results, caveats, unmatched }: Entry, { lane: { runs }, onPassed }: PlannedRound): void {
    for (const passed of results) if (passed !== null) onPassed({ ...passed, suspicions: [], leads: [] });
    runs.caveats.add(caveats);
    runs.ignored.keepUnmatched((pattern) => unmatched.includes(digestOfData(pattern)));
  }

  /** A batch is only a number, so it must mean the same trials everywhere. */
  async #checkPlan({ nth, plannedTrials, study }: PlannedRound): Promise<void> {
    const own = digestOfData([behaviorOf(study), plannedTrials.map(keyOf)]);
    const first = await this.#queue.firstValue(`plan-${nth}`, own);
    if (first !== own) throw this.#queue.refuse(`the service behaves differently on another of its machines; ${SAME_SEARCH}`);
  }

  #missing(batches: Batches): readonly Task[] {
    return [...batches.keys()].filter((name) => !this.#entries.has(name)).map((name) => ({ name, data: {} }));
  }

  /** Plays batches in one running service, until all have results. */
  async #work(batches: Batches, round: PlannedRound): Promise<void> {
    const queue = this.#queue;
    const lane = new Lane(round.lane.runs).learnFrom(round.lane);
    while (this.#missing(batches).length > 0) {
      lane.runs.stopIfOver();
      const job = await queue.next();
      const batch = job && batches.get(job.name);
      if (job !== undefined && this.#entries.has(job.name)) await queue.end(job);
      else if (job !== undefined && batch !== undefined) {
        await this.#send(job.name, await runAll(lane, round.scopes.knowledge(), batch), lane);
        await queue.end(job);
      } else {
        // The job is of a later round, or others have all the batches.
        if (job !== undefined) await queue.giveBack(job);
        await lane.rest();
        await queue.waitFor(() => this.#missing(batches));
        await queue.sync();
      }
    }
    await lane.rest();
  }

  #send(batch: string, summary: readonly TrialSummary[], { runs }: Lane): Promise<void> {
    const { results, caveats } = storedData({ results: summary.map(passedOf), caveats: [...runs.caveats.all()] });
    const suspected = summary.map(({ suspicions }) => suspicions.length > 0);
    return this.#queue.append({ batch, results, suspected, caveats, unmatched: runs.ignored.unmatched.map(digestOfData) } satisfies Entry);
  }
}
