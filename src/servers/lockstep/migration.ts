/** The data that a schema program leaves in a real server. It is kept in the thread, on disk and in case files. */
import { relative, resolve } from 'node:path';
import type { Caveat, ServerAnswers } from '../../core/run.js';
import { cachedData, type FileTree } from '../schema/data-cache.js';
import { digestOf } from '../schema/inputs.js';
import { type Place, type PreparedProgram, prepareProgram } from '../schema/program.js';
import type { SchemaProgram } from '../schema/schema.js';
import { cacheDirectory } from './bridge.js';
import type { Product } from './product.js';
import { savedAnswer, sealed } from './saved-answers.js';

const ENTRY = 'migrated.json';

/** What the thread posts. */
export interface MigrationData {
  readonly image: unknown;
  readonly inputs: readonly string[];
  readonly caveats: readonly Caveat[];
}

/** With paths that are the same on another machine. */
interface Kept extends Omit<MigrationData, 'inputs'> {
  readonly digests: readonly (readonly [path: string, digest: string])[];
}

export interface Migrated extends Kept {
  readonly answers: () => ServerAnswers;
}

/** By the options. To read the lock file takes too long for every run. */
const known = new Map<string, Migrated>();

const keptIn = (json: string): Kept => JSON.parse(json) as Kept;
const jsonIn = (tree: FileTree): string => new TextDecoder().decode(tree.get(ENTRY));

async function keptJson(product: Product, program: PreparedProgram, { directory }: Place): Promise<string> {
  const isCurrent = (json: string): boolean =>
    keptIn(json).digests.every(([path, digest]) => digestOf(resolve(directory, path)) === digest);
  const saved = savedAnswer(program.key);
  if (saved !== undefined && isCurrent(saved)) return saved;

  const migrate = async (): Promise<FileTree> => {
    const thread = new URL('./migration-thread.js', import.meta.url);
    const { inputs, ...data } = await program.run<MigrationData>(thread, { productUrl: product.moduleUrl.href });
    const kept: Kept = { ...data, digests: inputs.map((path) => [relative(directory, path), digestOf(path)]) };
    return new Map([[ENTRY, Buffer.from(JSON.stringify(kept))]]);
  };
  return jsonIn(await cachedData(cacheDirectory(), [directory, program.key], migrate, (tree) => isCurrent(jsonIn(tree))));
}

/** Throws UsageError if the program fails. */
export async function migrated(product: Product, schema: SchemaProgram, place: Place): Promise<Migrated> {
  const options = JSON.stringify([schema, place]);
  const earlier = known.get(options);
  if (earlier !== undefined) return earlier;

  const program = prepareProgram(schema, place, { DATABASE_URL: product.urlOf(`${place.host}:${place.port}`) });
  const json = await keptJson(product, program, place);
  const result: Migrated = { ...keptIn(json), answers: () => Object.fromEntries([sealed(program.key, json)]) };
  known.set(options, result);
  return result;
}
