/**
 * The folder of a storm: its plan, one line of JSON for the results that arrive together, and the reports at the end. A storm that is killed
 * loses only its latest passes, and can be resumed.
 */
import { closeSync, createReadStream, fstatSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { mkdir, readFile, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { storedData } from '../../../reports/credentials.js';
import type { CommandSetting } from '../../../reports/page/page-commands.js';
import { AWAITS_TLC } from '../../../reports/storm-report.js';
import { VISITS_SCHEMA, type Visits } from '../../tla/conformance/visits.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { remedyOf, unwritten, writeResult, writeWhole } from '../../files/write-whole.js';
import { currentOrigin } from '../../files/current-origin.js';
import { type Origin, originText, storedOriginText } from '../../../reports/origin.js';
import { ORIGIN_SCHEMA } from '../../cases/stored-fields.js';
import { areOf, PLAN_SCHEMA, type Plan, settingThatDiffers } from './plan.js';
import { type Examination, EXAMINATION_SCHEMA } from './causes/causes.js';
import { SEED_RESULT_SCHEMA, type SeedResult } from './seed-result.js';
import { flagWords, pathWord, toolCommand } from '../../../reports/shell-command.js';
import type { ProjectDigests } from '../queue/code.js';
import type { Caveat } from '../../../src/core/run.js';
import { restored } from '../../../src/core/secrets/references.js';
import { MASK } from '../../../src/core/secrets/known-secrets.js';
import { upgradedBatch, upgradedHeader } from '../../stored/storm.js';
import { INPUTS_FILE, InputRecord } from '../input-record.js';
import { formatOf } from '../../../reports/own-mark.js';
import { refuseForeign } from '../../files/foreign-files.js';

const VERSION = 2;
const RESULTS = 'results.jsonl';
const HEADER = z.strictObject({
  format: z.literal('kelpie-dst-storm'),
  version: z.literal(VERSION),
  origin: ORIGIN_SCHEMA.optional(),
  plan: PLAN_SCHEMA,
  /** Digests of the user's project. Absent for built-in scenarios, and if they were not recorded. */
  code: z.string().optional(),
  sources: z.string().optional(),
  /** For the commands of its page. Absent if they need no variable. */
  setting: z
    .strictObject({
      variables: z.record(z.string(), z.string()),
      withheld: z.array(z.string()),
      directory: z.string(),
      isPowerShell: z.boolean(),
    })
    .optional(),
});
export const BATCH_SCHEMA = z.strictObject({
  format: z.literal('kelpie-dst-results').optional(),
  results: z.array(SEED_RESULT_SCHEMA),
  visits: z.array(VISITS_SCHEMA),
  examination: EXAMINATION_SCHEMA.optional(),
  /** Results that waited for TLC or a determinism check. They count unless a later line has their final result. */
  unconfirmed: z.array(SEED_RESULT_SCHEMA).optional(),
});

/** Results that arrived together, and the states of the specs that their runs were the first to visit. An examination has a line of its own. */
export type StoredBatch = z.infer<typeof BATCH_SCHEMA>;

export class Store {
  readonly folder: string;
  /** Set if kelpie-dst was upgraded since the storm began, or the project has changed in a way that an upgrade explains. */
  caveat: Caveat | undefined;
  /** Of the command that began the storm. */
  origin: Origin | undefined;
  /** Undefined for built-in scenarios, and for a storm without such a record. */
  #inputs: InputRecord | undefined;
  #descriptor: number | undefined;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Begins a storm in a folder. Throws UsageError when the folder already has a storm or cannot be written. */
  static async begin(folder: string, plan: Plan, digests: ProjectDigests, project?: string): Promise<Store> {
    const store = new Store(folder);
    refuseForeign(...['storm.json', RESULTS, ...(project === undefined ? [] : [INPUTS_FILE])].map((name) => store.path(name)));
    if (await exists(store.path('storm.json'))) {
      throw new UsageError(`--out: '${folder}' already has the results of a storm; continue it with --resume, or name another directory`);
    }
    store.origin = currentOrigin();
    const header = { format: 'kelpie-dst-storm', version: VERSION, origin: store.origin, plan, ...digests };
    try {
      await mkdir(folder, { recursive: true });
      store.#descriptor = openSync(store.path(RESULTS), 'w');
      store.#inputs = project === undefined ? undefined : new InputRecord(folder, project);
      store.#inputs?.begin();
      // Last, because a folder with it counts as a storm.
      await writeWhole(store.path('storm.json'), `${JSON.stringify(header)}\n`);
    } catch (error) {
      throw new UsageError(`--out: '${folder}' cannot be written: ${(error as Error).message}; ${remedyOf(error)}`);
    }
    return store;
  }

  /** Continues a storm; `onBatch` gets each stored batch. Throws UsageError when plan or sources differ, or the folder is damaged. */
  static async resume(
    folder: string,
    plan: Plan,
    digests: ProjectDigests,
    onBatch: (batch: StoredBatch) => void,
    project?: string,
  ): Promise<Store> {
    const store = new Store(folder);
    if (!(await exists(store.path('storm.json')))) {
      throw new UsageError(`--resume: '${folder}' has no storm; leave --resume out to begin one`);
    }
    const stored = await readHeader(folder);
    const other = settingThatDiffers(stored.plan, plan);
    if (other !== undefined) {
      throw new UsageError(
        `--resume: the storm in '${folder}' has ${other.name} ${other.there}, and this command has ${other.here}; use the same flags`,
      );
    }
    store.origin = stored.origin;
    const inputs = project === undefined ? undefined : new InputRecord(folder, project);
    store.#inputs = inputs?.exists === true ? inputs : undefined;
    const upgrade = upgradeSince(stored.origin);
    store.caveat =
      (store.#inputs === undefined ? changeOf(folder, stored, digests) : changeOfInputs(folder, store.#inputs, upgrade !== undefined)) ??
      upgrade;
    const { whole, unconfirmed } = await readBatches(folder, plan, onBatch);
    // The passes run again, since TLC needs their steps.
    onBatch({ results: unconfirmed.filter(({ verdict }) => verdict !== 'pass'), visits: [] });
    const results = store.path(RESULTS);
    try {
      // A storm that was killed may have left half a line.
      await truncate(results, whole);
      store.#descriptor = openSync(results, 'a');
    } catch (error) {
      throw unwritten(results, 'results', error);
    }
    return store;
  }

  /** The plan of the storm in a folder, and the digest of its project. Throws UsageError when there is none. */
  static async headerIn(folder: string): Promise<z.infer<typeof HEADER>> {
    if (!(await exists(join(folder, 'storm.json')))) {
      throw new UsageError(`'${folder}' has no storm; run one with: ${toolCommand('storm', ...flagWords('out', folder))}`);
    }
    return readHeader(folder);
  }

  /** Reads a storm without changing it. Throws UsageError when there is none, or it is damaged. */
  static async read(folder: string, onBatch: (batch: StoredBatch) => void): Promise<void> {
    const { unconfirmed } = await readBatches(folder, (await Store.headerIn(folder)).plan, onBatch);
    const marked = unconfirmed.map((one) => (one.verdict === 'pass' ? { ...one, caveats: [...(one.caveats ?? []), AWAITS_TLC] } : one));
    onBatch({ results: marked, visits: [] });
  }

  /** Throws UsageError. */
  async keepSetting(setting: CommandSetting): Promise<void> {
    if (Object.keys(setting.variables).length + setting.withheld.length === 0) return;
    const path = this.path('storm.json');
    const header = JSON.parse(await readFile(path, 'utf8')) as object;
    await writeResult(path, 'storm', `${JSON.stringify({ ...header, setting })}\n`);
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Writes one line before it returns. Throws UsageError, and keeps the lines before it, when the disk is full. */
  append(results: readonly SeedResult[], visits: readonly Visits[], examination?: Examination): void {
    this.#appendLine({ results: storedData(results), visits, examination });
  }

  /** Like `append`. */
  appendUnconfirmed(results: readonly SeedResult[]): void {
    this.#appendLine({ results: [], visits: [], unconfirmed: storedData(results) });
  }

  #appendLine(batch: object): void {
    const descriptor = this.#descriptor;
    if (descriptor === undefined) throw new Error('the store is closed');
    this.#inputs?.update();
    const line = Buffer.from(`${JSON.stringify({ ...formatOf('results'), ...batch })}\n`);
    const { size } = fstatSync(descriptor);
    try {
      // One call may write only a part.
      for (let at = 0; at < line.length; ) at += writeSync(descriptor, line, at);
    } catch (error) {
      // Later lines must not continue half a line.
      ftruncateSync(descriptor, size);
      throw new UsageError(
        `the storm ends, because its results cannot be written to '${this.path(RESULTS)}': ${(error as Error).message}\nFree some space, and add --resume to the same command. To see the results so far: ${toolCommand('report', pathWord(this.folder))}`,
        { cause: error },
      );
    }
  }

  close(): void {
    if (this.#descriptor !== undefined) closeSync(this.#descriptor);
    this.#descriptor = undefined;
  }
}

const changedPackages = (what: string): Caveat => ({
  id: 'resumed-after-change',
  text: `The project's ${what} have changed since the storm began. Unless you have only upgraded kelpie-dst, its earlier results are outdated: begin a new storm.`,
});

/** Throws UsageError if something has changed that an upgrade of kelpie-dst does not explain. */
function changeOfInputs(folder: string, inputs: InputRecord, isUpgraded: boolean): Caveat | undefined {
  const change = inputs.resume();
  if (change === undefined) return undefined;
  if (change.isOfPackages && isUpgraded) return changedPackages('packages');
  throw new UsageError(
    `--resume: ${change.what} has changed since the storm in '${folder}' began, so its results are outdated; begin a new storm in another directory`,
  );
}

/** For a storm without a record of inputs. Throws UsageError if the sources have changed. An upgrade of kelpie-dst may change any entry of a lock file, so that is only a caveat. */
function changeOf(folder: string, stored: ProjectDigests, now: ProjectDigests): Caveat | undefined {
  if (stored.sources !== undefined && stored.sources !== now.sources) {
    throw new UsageError(
      `--resume: the project's source files or its build have changed since the storm in '${folder}' began, so its results are outdated; begin a new storm in another directory`,
    );
  }
  if (stored.code === undefined || stored.code === now.code) return undefined;
  return changedPackages(stored.sources === undefined ? 'source or lock files' : 'packages');
}

function upgradeSince(begun: Origin | undefined): Caveat | undefined {
  const now = currentOrigin();
  if (begun?.version === now.version && (begun.node ?? now.node) === now.node) return undefined;
  return {
    id: 'resumed-after-upgrade',
    text: `The storm began with ${storedOriginText(begun)}, and went on with ${originText(now)}. A seed repeats its run only with the version that ran it.`,
  };
}

async function readHeader(folder: string): Promise<z.infer<typeof HEADER>> {
  const path = join(folder, 'storm.json');
  const parsed = HEADER.safeParse(upgradedHeader(parseJson(await readFile(path, 'utf8'))));
  if (!parsed.success)
    throw new UsageError(`'${path}' is damaged, or another version of kelpie-dst wrote it; begin a new storm in another directory`);
  return parsed.data;
}

interface Rest {
  /** The number of bytes in complete lines. A storm that was killed may have left half a line. */
  readonly whole: number;
  /** The results that have never become final. */
  readonly unconfirmed: StoredBatch['results'];
}

async function readBatches(folder: string, plan: Plan, onBatch: (batch: StoredBatch) => void): Promise<Rest> {
  const path = join(folder, RESULTS);
  const { size } = await stat(path).catch((error: Error) => {
    throw new UsageError(`the results in '${path}' cannot be read: ${error.message}; begin a new storm in another directory`);
  });
  let whole = 0;
  let number = 0;
  const unconfirmed = new Map<number, StoredBatch['results'][number]>();
  for await (const line of createInterface({ input: createReadStream(path), crlfDelay: Number.POSITIVE_INFINITY })) {
    number++;
    const end = whole + Buffer.byteLength(line) + 1;
    if (end > size) break;
    const parsed = BATCH_SCHEMA.safeParse(upgradedBatch(parseJson(line), plan.modules === undefined));
    if (!parsed.success) throw new UsageError(`line ${number} of '${path}' is damaged; delete it, and --resume repeats its runs`);
    if (!areOf(plan, [...parsed.data.results, ...(parsed.data.unconfirmed ?? [])])) {
      throw new UsageError(`line ${number} of '${path}' has a run of another storm; delete it, and --resume runs what is missing`);
    }
    const batch = line.includes(MASK) ? restored(parsed.data) : parsed.data;
    for (const result of batch.unconfirmed ?? []) unconfirmed.set(result.position, result);
    for (const { position } of batch.results) unconfirmed.delete(position);
    if (batch.unconfirmed === undefined) onBatch(batch);
    whole = end;
  }
  return { whole, unconfirmed: [...unconfirmed.values()] };
}

/** Undefined, which matches no schema, for text that is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

async function exists(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch {
    return false;
  }
}
