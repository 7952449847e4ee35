/** A schema program as the setup of a cluster. */
import { cachedProgramData, type ProgramData } from '../../schema/program-cache.js';
import { type Place, prepareProgram } from '../../schema/program.js';
import type { SchemaProgram } from '../../schema/schema.js';
import { cacheOf } from '../binary/builds.js';
import type { FileTree } from '../engine/files.js';
import type { Setup } from './scripts.js';

/** By the options. To read the copied files takes too long for every run. */
const setups = new Map<string, Setup>();

function newSetup(schema: SchemaProgram, place: Place): Setup {
  const { host, port } = place;
  const program = prepareProgram(schema, place, {
    DATABASE_URL: `postgres://postgres@${host}:${port}/postgres`,
    PGHOST: host,
    PGPORT: String(port),
    PGUSER: 'postgres',
    PGDATABASE: 'postgres',
  });
  return {
    key: place.directory + program.key,
    async dataAfter(empty, _cluster, build) {
      const thread = new URL('./migration-thread.js', import.meta.url);
      const run = async (): Promise<ProgramData> => program.run<FileTree>(thread, { build, empty: await empty() });
      return (await cachedProgramData(cacheOf(build), build.dataKey, program, run)).data;
    },
  };
}

export function migrationSetup(schema: SchemaProgram, place: Place): Setup {
  const key = JSON.stringify([schema, place]);
  const setup = setups.get(key) ?? newSetup(schema, place);
  setups.set(key, setup);
  return setup;
}
