/** A test applies the switches, invariants and specs of `kelpie-dst.config`, as commands do. */
import { readFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { withSettings } from '../../src/simulation-api/settings.js';
import type { SimulationOptions } from '../../src/simulation-api/sim.js';
import { messageOf } from '../../src/core/values.js';
import { modeOf } from '../../src/core/scenario-mode.js';
import { applySwitches, type Config, defineConfig } from '../cases/config.js';
import { configFile } from '../cases/config-file.js';
import { inTurn } from './run-here.js';
import { SWITCHES } from '../../src/core/options.js';

const FOR_TESTS = new RegExp(String.raw`\b(?<!use )(?:invariants|specs|${SWITCHES.join('|')})\b`);

const configs = new Map<string, Promise<Config>>();

async function load(path: string): Promise<Config> {
  const { bundle } = await import('../cases/bundle.js');
  const url = await bundle(path);
  // A config may have nothing for tests, and running it may load the whole project.
  if (!FOR_TESTS.test(await readFile(url, 'utf8'))) return {};
  const exported = (await import(url.href)) as { readonly default?: Config };
  return defineConfig(exported.default ?? {});
}

function configAt(path: string): Promise<Config> {
  const config = configs.get(path) ?? inTurn(() => load(path));
  configs.set(path, config);
  return config;
}

const nameOf = ({ module }: { readonly module: string }): string => basename(module, '.tla');

/** Those that describe the scenario, and that it lacks. A test may well take none of their steps. */
async function specsFor(scenario: Scenario, { specs = [] }: Config, path: string): Promise<NonNullable<SimulationOptions['specs']>> {
  const own = [...(scenario.specs ?? []), ...(scenario.mappings ?? [])].map(nameOf);
  const due = specs.filter((spec) => spec.scenarios?.includes(scenario.id) !== false && !own.includes(nameOf(spec)));
  if (due.length === 0) return [];
  const { located } = await import('../tla/spec-mapping.js');
  return due.map(({ scenarios, ...spec }) => located({ ...(scenarios === undefined && { allowEmptyRuns: true }), ...spec }, [path]));
}

export interface Configured {
  readonly scenario: Scenario;
  /** Ids of the invariants that only the config has given it. */
  readonly configInvariants: readonly string[];
}

/** Rejects with UsageError if the config does not load. */
export async function withConfig(given: Scenario, testFile: string): Promise<Configured> {
  const path = configFile(dirname(testFile));
  if (path === undefined) return { scenario: given, configInvariants: [] };
  const config = await configAt(path).catch((error: unknown) => {
    throw new UsageError(`${basename(path)} does not load, and tests apply its checks; repair it: ${messageOf(error)}`, { cause: error });
  });
  const due = modeOf(given).takesProjectChecks ? (config.invariants ?? []) : [];
  const invariants = due.filter(({ id }) => !given.invariants.some((own) => own.id === id));
  const specs = await specsFor(given, config, path);
  const scenario = withSettings(basename(path), given, { invariants, ...(specs.length > 0 && { specs }) });
  applySwitches(scenario, [config]);
  return { scenario, configInvariants: invariants.map(({ id }) => id) };
}
