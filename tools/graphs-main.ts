/**
 * `npm run generate -- graphs`: explores the state graphs of all specs and writes them to `specs/graphs/`, from where they go with the package. Needed after
 * a change of a spec or of its main configuration.
 */
import { mkdir, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { writeWhole } from '../runner/files/write-whole.js';
import { embeddedChecker } from '../runner/tla/model-checkers/embedded.js';
import { encodeGraph } from '../runner/tla/model-checkers/graph-file.js';
import { graphFile, hasGraph, packagedGraphs } from '../runner/tla/model-checkers/graph-cache.js';
import { readSpecs } from '../runner/tla/model-checkers/spec-catalogue.js';

const folder = packagedGraphs();
const models = readSpecs().map(({ good }) => good.model);
await mkdir(folder, { recursive: true });
for (const model of models) {
  // Only this folder counts, not the cache of this machine.
  if (await hasGraph(model, { folder, packaged: folder })) continue;
  const graph = await embeddedChecker.graph(model);
  await writeWhole(join(folder, graphFile(model)), encodeGraph(graph));
  console.log(`${model.module}: ${graph.size} states, ${graph.steps} steps`);
}
const current = new Set(models.map(graphFile));
for (const file of await readdir(folder)) if (!current.has(file)) await rm(join(folder, file));
