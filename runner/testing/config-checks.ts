/** Commands check the invariants and specs of `kelpie-dst.config`, and a test only those that it is given. A passing test names the rest. */
import { readFile } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import type { Scenario } from '../../src/core/scenario.js';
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

/** The switches of the config hold in tests too. `configCaveat` reports a config that does not load. */
export async function applyConfigSwitches(scenario: Scenario, testFile: string): Promise<void> {
  const path = configFile(dirname(testFile));
  const config = path === undefined ? undefined : await configAt(path).catch(() => undefined);
  if (config !== undefined) applySwitches(scenario, [config]);
}

const nameOf = ({ module }: { readonly module: string }): string => basename(module, '.tla');

function missingChecks({ invariants = [], specs = [] }: Config, scenario: Scenario): string[] {
  const ownInvariants = scenario.invariants.map(({ id }) => id);
  const ownSpecs = [...(scenario.specs ?? []), ...(scenario.mappings ?? [])].map(nameOf);
  const dueInvariants = modeOf(scenario).takesProjectChecks ? invariants.map(({ id }) => id) : [];
  const dueSpecs = specs.filter(({ scenarios }) => scenarios?.includes(scenario.id) !== false).map(nameOf);
  return [
    ...dueInvariants.filter((id) => !ownInvariants.includes(id)).map((id) => `the invariant '${id}'`),
    ...dueSpecs.filter((name) => !ownSpecs.includes(name)).map((name) => `the spec ${name}`),
  ];
}

/** The text of the caveat. Undefined if the test checks all that a command would. */
export async function configCaveat(scenario: Scenario, testFile: string): Promise<string | undefined> {
  const path = configFile(dirname(testFile));
  if (path === undefined) return undefined;
  try {
    const missing = missingChecks(await configAt(path), scenario);
    if (missing.length === 0) return undefined;
    return `This test does not check ${missing.join(', ')} of ${basename(path)}, which only commands apply. Pass each in the test's option 'invariants' or 'specs'.`;
  } catch (error) {
    return `${basename(path)} could not be loaded, so it may have checks that this test lacks: ${messageOf(error)}`;
  }
}
