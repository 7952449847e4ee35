/** The data that a schema program leaves in a real server. It is kept in the thread, on disk and in case files. */
import { realpathSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Caveat, ServerAnswers } from '../../core/run.js';
import { digestOf, type Input, inputsOf } from '../schema/inputs.js';
import { cachedProgramData, jsonInTree, type ProgramData, treeOfJson } from '../schema/program-cache.js';
import { type Place, type PreparedProgram, prepareProgram } from '../schema/program.js';
import type { SchemaProgram } from '../schema/schema.js';
import { cacheDirectory } from './bridge.js';
import type { Product } from './product.js';
import { hasSavedAnswers, savedAnswer, sealed } from './saved-answers.js';

const ENTRY = 'migrated.json';

/** What the thread posts. */
export interface MigrationData {
  readonly image: unknown;
  readonly caveats: readonly Caveat[];
}

export interface Migrated extends MigrationData {
  readonly answers: () => ServerAnswers;
}

interface Kept {
  /** Of the `MigrationData`. */
  readonly json: string;
  readonly inputs: readonly Input[];
  readonly key: string;
}

/** A case may have its data with the digests of files in place of a list of inputs. */
interface DigestedData extends MigrationData {
  readonly digests: readonly (readonly [path: string, digest: string])[];
}

/** By the options. To read the inputs takes too long for every run. */
const known = new Map<string, Migrated>();

function keptInCase(program: PreparedProgram): Kept | undefined {
  const list = savedAnswer(program.key);
  if (list === undefined) return undefined;
  const inputs = JSON.parse(list) as readonly Input[];
  const key = program.keyWith(inputs);
  const json = savedAnswer(key);
  return json === undefined ? undefined : { json, inputs, key };
}

function keptWithDigests(program: PreparedProgram, place: Place): Kept | undefined {
  const saved = hasSavedAnswers() ? savedAnswer(program.keyOfDigested()) : undefined;
  if (saved === undefined) return undefined;
  const { digests, ...data } = JSON.parse(saved) as DigestedData;
  const directory = realpathSync(place.directory);
  if (digests.some(([path, digest]) => digestOf(resolve(directory, path)) !== digest)) return undefined;
  const inputs = inputsOf({ lookups: [], paths: digests.map(([path]) => resolve(directory, path)) }, program.project);
  return { json: JSON.stringify(data), inputs, key: program.keyWith(inputs) };
}

async function keptOnDisk(program: PreparedProgram, product: Product): Promise<Kept> {
  const migrate = async (): Promise<ProgramData> => {
    const thread = new URL('./migration-thread.js', import.meta.url);
    const { data, inputs } = await program.run<MigrationData>(thread, { productUrl: product.moduleUrl.href });
    return { data: treeOfJson(ENTRY, JSON.stringify(data)), inputs };
  };
  const { data, inputs, key } = await cachedProgramData(cacheDirectory(), product.name, program, migrate);
  return { json: jsonInTree(ENTRY, data), inputs, key };
}

/** Throws UsageError if the program fails. */
export async function migrated(product: Product, schema: SchemaProgram, place: Place): Promise<Migrated> {
  const options = JSON.stringify([schema, place]);
  const earlier = known.get(options);
  if (earlier !== undefined) return earlier;

  const program = prepareProgram(schema, place, { DATABASE_URL: product.urlOf(`${place.host}:${place.port}`) });
  const { json, inputs, key } = keptInCase(program) ?? keptWithDigests(program, place) ?? (await keptOnDisk(program, product));
  const answers = (): ServerAnswers => Object.fromEntries([sealed(program.key, JSON.stringify(inputs)), sealed(key, json)]);
  const result: Migrated = { ...(JSON.parse(json) as MigrationData), answers };
  known.set(options, result);
  return result;
}
