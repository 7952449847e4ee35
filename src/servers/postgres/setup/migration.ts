/** A schema program as the setup of a cluster. */
import { hasSameInputs } from '../../schema/inputs.js';
import { type Place, prepareProgram } from '../../schema/program.js';
import type { SchemaProgram } from '../../schema/schema.js';
import type { FileTree } from '../engine/files.js';
import type { Setup } from './scripts.js';

/** By the options. To read the lock file takes too long for every run. */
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
    isCurrent: hasSameInputs,
    apply: (empty, _cluster, build) => program.run<FileTree>(new URL('./migration-thread.js', import.meta.url), { build, empty }),
  };
}

export function migrationSetup(schema: SchemaProgram, place: Place): Setup {
  const key = JSON.stringify([schema, place]);
  const setup = setups.get(key) ?? newSetup(schema, place);
  setups.set(key, setup);
  return setup;
}
