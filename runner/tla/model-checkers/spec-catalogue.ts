/** Reads the specs of this project from `specs/`: modules with their configurations. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from './package-root.js';
import { UsageError } from '../../../src/core/usage-error.js';
import { parseConfig, type TlaConfig } from './tla-config.js';
import type { Model } from '../../../src/core/tla.js';

export interface SpecConfig {
  /** `KelpieWAL`, or `KelpieWAL_NoReplay`. */
  readonly name: string;
  /** The part of the name after the module, such as `NoReplay`; empty for the main configuration. */
  readonly variant: string;
  readonly parsed: TlaConfig;
  readonly model: Model;
}

export interface Spec {
  readonly module: string;
  /** Name of its folder. */
  readonly folder: string;
  /** The first sentence of its header. */
  readonly summary: string;
  readonly source: string;
  /** The main configuration: all its invariants must hold. */
  readonly good: SpecConfig;
  /** Configurations with a known bug. Each must violate the invariant that it names. */
  readonly bugs: readonly SpecConfig[];
  /** Configurations with temporal properties that must hold. */
  readonly liveness: readonly SpecConfig[];
  /** The configuration with which TLC follows runs with their real values. Its state space is infinite. */
  readonly runs?: SpecConfig | undefined;
}

/**
 * Every spec, sorted by folder. Throws UsageError when a folder lacks its main configuration, or a bug does not name the invariant that it violates.
 */
export function readSpecs(root: string = join(packageRoot(), 'specs')): readonly Spec[] {
  return readFolders(root, true);
}

/** Like `readSpecs`, without the configurations for bugs and liveness, which runs do not need. */
export const readMainSpecs = (): readonly Spec[] => readFolders(join(packageRoot(), 'specs'), false);

function readFolders(root: string, withVariants: boolean): readonly Spec[] {
  const folders = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  return folders
    .map(({ name }) => name)
    .sort()
    .map((folder) => readSpec(join(root, folder), folder, withVariants))
    .filter((spec) => spec !== undefined);
}

function readSpec(path: string, folder: string, withVariants: boolean): Spec | undefined {
  const files = readdirSync(path).sort();
  const modules = files.filter((file) => file.endsWith('.tla')).map((file) => file.slice(0, -'.tla'.length));
  const [module] = modules;
  if (module === undefined) return undefined;
  if (modules.length > 1)
    throw new UsageError(`specs/${folder} has ${modules.length} modules (${modules.join(', ')}); move each to its own directory`);
  const source = readFileSync(join(path, `${module}.tla`), 'utf8');
  const configs: SpecConfig[] = [];
  for (const file of files.filter((one) => (withVariants ? one.endsWith('.cfg') : one === `${module}.cfg`))) {
    const name = file.slice(0, -'.cfg'.length);
    if (name !== module && !name.startsWith(`${module}_`))
      throw new UsageError(`specs/${folder}/${file} belongs to no module of this directory; name it ${module}_<Bug>.cfg`);
    const config = readFileSync(join(path, file), 'utf8');
    const model: Model = { module, source, configName: file, config };
    const parsed = parseConfig(config, file);
    if (parsed.searchOptions.length > 0)
      throw new UsageError(`specs/${folder}/${file} has ${parsed.searchOptions[0]}, which makes the state graph incomplete; remove it`);
    configs.push({ name, variant: name.slice(module.length + 1), parsed, model });
  }
  const good = configs.find(({ variant }) => variant === '');
  if (good === undefined) throw new UsageError(`specs/${folder} has no ${module}.cfg; add this configuration, whose invariants must hold`);
  const runs = configs.find(({ variant }) => variant === 'Runs');
  const variants = configs.filter((config) => config !== good && config !== runs);
  const liveness = variants.filter(({ parsed }) => parsed.properties.length > 0);
  const bugs = variants.filter((config) => !liveness.includes(config));
  for (const { model, parsed } of bugs) {
    if (parsed.expects === undefined)
      throw new UsageError(
        `specs/${folder}/${model.configName} does not name the invariant that it violates; add the line '\\* expects: <Invariant>'`,
      );
  }
  return { module, folder, summary: summaryOf(source), source, good, bugs, liveness, runs };
}

/** The first sentence of the header, which has one comment for each line. */
function summaryOf(source: string): string {
  const lines = [...source.matchAll(/^\(\*(?!\*)(.*)\*\)$/gm)].map(([, text = '']) => text.trim());
  return /^(.*?)\.(?=\s|$)/.exec(lines.join(' '))?.[1] ?? '';
}
