/** Runs the scripts of the option `schema`. */
import { messageOf } from '../../../core/values.js';
import { SETUP_MICROS, type Script } from '../../schema/schema.js';
import { asDocument, bson, type Document } from '../bson.js';
import type { Command } from '../commands.js';
import { DEFAULT_DATABASE, type MongodbSchema } from '../schema.js';
import type { Image } from './contract.js';
import { batchesOf, type Data } from './data.js';
import type { Mongod } from './mongod.js';
import { pinCommand } from './pinning.js';
import { IdSource, Pins } from './pins.js';
import { withoutServerIds } from './replies.js';

const SETUP = { wallMicros: SETUP_MICROS, random: 0 };

/** As drivers name it. */
const nameOfIndex = ({ key }: Document): string => Object.entries(asDocument(key)).flat().map(String).join('_');

function commandsOf({ sql }: Script, $db: string): readonly Command[] {
  const { collections } = bson().EJSON.parse(sql, { relaxed: false }) as MongodbSchema;
  return Object.entries(collections).flatMap(([name, { options, indexes = [], documents = [] }]) => [
    // An earlier script may have created it with options, and an insert or an index creates it too.
    ...(options !== undefined || indexes.length + documents.length === 0 ? [{ create: name, ...options, $db }] : []),
    ...(indexes.length === 0 ? [] : [{ createIndexes: name, indexes: indexes.map((one) => ({ name: nameOfIndex(one), ...one })), $db }]),
    ...batchesOf(documents).map((batch) => ({ insert: name, documents: batch, $db })),
  ]);
}

/** A script without a database uses the first that any of them names. Rejects with the name of the script that fails. */
export async function imageOfScripts(scripts: readonly Script[], server: Mongod, data: Data): Promise<Image> {
  const databases = scripts.map(({ sql }) => (JSON.parse(sql) as MongodbSchema).database);
  const usual = databases.find((name) => name !== undefined) ?? DEFAULT_DATABASE;
  const ids = new IdSource();
  await data.reset([]);
  for (const [at, script] of scripts.entries()) {
    try {
      for (const command of commandsOf(script, databases[at] ?? usual)) await server.must(pinCommand(command, new Pins(SETUP, ids)));
    } catch (error) {
      throw new Error(`${script.name} has failed: ${withoutServerIds(messageOf(error))}`, { cause: error });
    }
  }
  data.changedSchema([]);
  return data.image();
}
