/** The project that comes with the package: Kelpie's pure catalogue, and the scenario that needs Node. */
import { createRequire } from 'node:module';
import { catalogue as pure } from '../../scenarios/kelpie-catalogue.js';
import type * as Runnable from '../../scenarios/runnable.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Edit } from '../../src/core/known-bug.js';
import { missingPackageText } from '../../src/core/optional-package.js';
import { kelpieNodeScenario } from './kelpie-node-scenario.js';

const OPTIONAL_PACKAGES = ['fastify', 'pino', 'prom-client'];

function isMissing(name: string): boolean {
  try {
    createRequire(import.meta.url).resolve(name);
    return false;
  } catch {
    return true;
  }
}

function whyUnavailable(id: string): string | undefined {
  const missing = id === kelpieNodeScenario.id ? OPTIONAL_PACKAGES.find(isMissing) : undefined;
  return missing && missingPackageText(`the scenario '${id}'`, missing);
}

const scenarios = [...pure.scenarios, kelpieNodeScenario];

export const catalogue: Catalogue = { ...pure, scenarios, builtIn: new Set(scenarios.map(({ id }) => id)), whyUnavailable };

/** The bundler is loaded only for a run with a known bug. */
export async function loadEdited(edits: readonly Edit[]): Promise<typeof Runnable> {
  const { editedKelpie } = await import('./edited-kelpie.js');
  return editedKelpie<typeof Runnable>('scenarios/runnable.ts', edits);
}
