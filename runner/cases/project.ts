/**
 * The scenarios and other parts that a command uses: the built-in catalogue, or the modules that `--scenario FILE` or the project's
 * `kelpie-dst.config` names, or else the project's `*.sim.*` files.
 */
import { existsSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import type { Scenario } from '../../src/core/scenario.js';
import { UsageError } from '../../src/core/usage-error.js';
import { bundle, isModulePath } from './bundle.js';
import { find } from './catalogue.js';
import { configFile } from './config-file.js';
import { bundleProgram } from './program-bundle.js';
import type { ProjectModules } from './project-parts.js';
import { killable } from '../signals/interrupt.js';
import { flagWords, shellCommand } from '../../reports/shell-command.js';
import { simulationFiles, simulationFilesLike } from './simulation-files.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import type { Config } from './config.js';
import { BUILT_IN_URL, DEFAULT_SCENARIO, loadBuiltIn } from './built-in.js';
import { availableMix, type Mix, mixOf, scenarioOfSeed } from './seed-scenario.js';
import type { Seed } from '../../src/core/run.js';

export interface Project {
  readonly catalogue: Catalogue;
  /** Worker options: `catalogueUrl` is the module that exports the catalogue, for threads. */
  readonly workers: { readonly catalogueUrl: URL; readonly hangTimeoutMs?: number };
  /** The named scenarios, or the default. */
  readonly scenarios: readonly Scenario[];
  /** Set if nothing names a scenario, and the project has none. A seed then chooses one of these instead of the default. */
  readonly mix?: Mix;
  /** The value of `--scenario` that selects a scenario. */
  flagOf(id: string): string;
  /** The words that select a scenario in a printed command. None if the command has a seed that chooses it. */
  flagsOf(id: string, seed?: Seed): readonly string[];
  /** The module of a scenario, relative to the current folder. Undefined for a built-in one. */
  moduleOf(id: string): string | undefined;
  /** A module may have further scenarios, which were not loaded. */
  readonly isPartial?: boolean;
}

const shown = (path: string): string => {
  const near = relative(process.cwd(), path).replaceAll('\\', '/');
  return near.startsWith('.') ? near : `./${near}`;
};

type Module = ProjectModules['modules'][number];

/** Splits `PATH#ID`. A path may contain `#` itself. */
function fileAndId(text: string): readonly [file: string, id?: string] {
  const at = text.lastIndexOf('#');
  return at < 0 || existsSync(text) ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

async function moduleAt(path: string): Promise<Module> {
  const entry = resolve(path);
  const url = (await bundle(path)).href;
  const program = await bundleProgram(entry);
  return { url, path: shown(entry), ...(program === undefined ? {} : { entry, program }) };
}

/** Loads a module that runs the user's code. Throws UsageError when that code throws. */
async function load<Exports>({ url, path }: Module, mayBlock = true): Promise<Exports> {
  try {
    return (await (mayBlock ? killable(() => import(url)) : import(url))) as Exports;
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`'${path}' throws while it is loaded: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`);
  }
}

/** The files that an entry of the config names. Throws UsageError for a pattern without a match. */
function filesOf(entry: string, config: string): readonly string[] {
  if (!entry.includes('*')) return [resolve(dirname(config), entry)];
  const files = simulationFilesLike(entry, dirname(config));
  if (files.length === 0) throw new UsageError(`'${entry}' in ${shown(config)} matches no *.sim.* file; add one, or correct the pattern`);
  return files;
}

/** The config module and the modules that it names. Without a config that lists scenarios, the project's simulation files. */
async function projectModules(): Promise<readonly Module[]> {
  const path = configFile();
  if (path === undefined) return Promise.all(simulationFiles().map(moduleAt));
  const own = await moduleAt(path);
  const { default: config = {}, ...others } = await load<{ readonly default?: Config }>(own);
  const hasOnlySettings = config.scenarios === undefined && !('client' in config) && Object.keys(others).length === 0;
  if (hasOnlySettings) return [own, ...(await Promise.all(simulationFiles().map(moduleAt)))];
  const files = (config.scenarios ?? []).filter((one) => typeof one === 'string').flatMap((one) => filesOf(one, path));
  return [own, ...(await Promise.all([...new Set(files)].map(moduleAt)))];
}

const builtInOnly = (catalogue: Catalogue, scenarios: readonly Scenario[]): Project => ({
  catalogue,
  workers: { catalogueUrl: BUILT_IN_URL },
  scenarios,
  flagOf: (id) => id,
  flagsOf: (id) => flagWords('scenario', id),
  moduleOf: () => undefined,
});

function builtInMix(catalogue: Catalogue): Project {
  const mix = mixOf(catalogue);
  const isChosen = (id: string, seed: Seed | undefined): boolean =>
    seed !== undefined && scenarioOfSeed(seed, mix) === id && configFile() === undefined && simulationFiles().length === 0;
  return {
    ...builtInOnly(catalogue, [find('scenario', catalogue.scenarios, DEFAULT_SCENARIO)]),
    mix: availableMix(catalogue, DEFAULT_SCENARIO),
    flagsOf: (id, seed) => (isChosen(id, seed) ? [] : flagWords('scenario', id)),
  };
}

/** Where the parts of a project are, before any of them is loaded. It can be sent to a thread. */
export interface ProjectPlace {
  readonly named: Named;
  /** None for the built-in scenarios. */
  readonly modules: readonly Module[];
}

/**
 * What `--scenario` says: ids, paths of modules, or `PATH#ID`. Undefined: the project's scenarios, or else `built-in`, where the seed chooses one
 * of Kelpie's. `all` takes every scenario of the project, or every built-in one where there is no project.
 */
type Named = readonly string[] | 'all' | 'built-in' | undefined;

async function ownConfig(): Promise<Config | undefined> {
  const path = configFile();
  return path === undefined
    ? undefined
    : (await load<{ readonly default?: Config }>({ url: (await bundle(path)).href, path: shown(path) })).default;
}

/** What the flags of a command name. `--bug` alone selects the built-in scenarios, unless the project's config has that bug. */
export async function namedBy(flags: {
  readonly scenario: string | readonly string[] | undefined;
  readonly bug: string | undefined;
}): Promise<Named> {
  if (flags.scenario !== undefined) return [flags.scenario].flat();
  if (flags.bug === undefined) return undefined;
  return (await ownConfig())?.bugs?.some(({ id }) => id === flags.bug) === true ? undefined : 'built-in';
}

/** The project of the current directory if its config has such parts, and else the built-in one. */
export async function projectWith(parts: 'bugs' | 'invariants' | 'faults'): Promise<Project> {
  return openProject(((await ownConfig())?.[parts] ?? []).length > 0 ? 'all' : [DEFAULT_SCENARIO]);
}

const textsOf = (named: Named): readonly string[] => (typeof named === 'object' ? named : []);
const idsOf = (named: Named): readonly string[] => textsOf(named).filter((text) => !isModulePath(text));

async function builtInScenarios(ids: readonly string[]): Promise<readonly Scenario[]> {
  return ids.length === 0 ? [] : (await loadBuiltIn()).scenarios.filter(({ id }) => ids.includes(id));
}

export const openProject = async (named: Named): Promise<Project> => loadProject(await findProject(named));

/** Bundles the modules of the user. Throws UsageError for one that is missing or does not compile. */
export async function findProject(named: Named): Promise<ProjectPlace> {
  if (named === 'built-in') return { named, modules: [] };
  const paths = textsOf(named).filter(isModulePath);
  const ids = idsOf(named);
  const mayBeOwn = ids.length > 0 && (configFile() !== undefined || simulationFiles().length > 0);
  const ofBuiltIn = mayBeOwn ? await builtInScenarios(ids) : [];
  const needsOwn = mayBeOwn && ids.some((id) => !ofBuiltIn.some((one) => one.id === id));
  const needsConfig = paths.length > 0 && ids.length > 0 && configFile() !== undefined;
  // Files and built-in scenarios start without loading the rest of the project.
  const modules = textsOf(named).length === 0 || needsOwn || needsConfig ? [...(await projectModules())] : [];
  const files = paths.map(fileAndId);
  for (const [path] of files) {
    if (modules.some((one) => one.path === shown(resolve(path)))) continue;
    const only = files.filter(([other]) => resolve(other) === resolve(path)).map(([, id]) => id);
    modules.push({ ...(await moduleAt(path)), ...(only.every((id) => id !== undefined) && { only }) });
  }
  // The faults, specs and other parts of a config apply to a file too.
  const config = configFile();
  if (paths.length > 0 && config !== undefined && !modules.some(({ path }) => path === shown(config))) {
    modules.push({ url: (await bundle(config)).href, path: shown(config), withoutScenarios: true });
  }
  return { named, modules };
}

/**
 * Throws UsageError for a scenario that does not exist, and for a module that throws.
 * @param mayBlock false if the modules are known to finish loading. Ctrl-C then aborts the command's work instead of ending the process.
 */
export async function loadProject({ named, modules }: ProjectPlace, { mayBlock = true } = {}): Promise<Project> {
  const asked = textsOf(named);
  const ids = idsOf(named);
  if (modules.length === 0) {
    const builtIn = await loadBuiltIn();
    const available = builtIn.scenarios.filter(({ id }) => builtIn.whyUnavailable?.(id) === undefined);
    if (named === 'all') return builtInOnly(builtIn, available);
    const scenarios = ids.map((id) => find('scenario', builtIn.scenarios, id));
    const [unavailable] = ids.flatMap((id) => builtIn.whyUnavailable?.(id) ?? []);
    if (unavailable !== undefined) throw new UsageError(unavailable);
    return scenarios.length === 0 ? builtInMix(builtIn) : builtInOnly(builtIn, scenarios);
  }
  const withBuiltIn = (await builtInScenarios(ids)).length > 0;
  const catalogueUrl = new URL('./project-catalogue.js', import.meta.url);
  catalogueUrl.searchParams.set('modules', JSON.stringify({ modules, withBuiltIn } satisfies ProjectModules));
  const { catalogue, pathOf } = await load<{ readonly catalogue: Catalogue; readonly pathOf: ReadonlyMap<string, string> }>(
    { url: catalogueUrl.href, path: modules.map(({ path }) => path).join(', ') },
    mayBlock,
  );
  const own = catalogue.scenarios.filter(({ id }) => pathOf.has(id));
  const scenarios = asked.length === 0 ? own : asked.flatMap((text) => selected(text, catalogue.scenarios, pathOf));
  if (scenarios.length === 0) throw new UsageError(`the config file ${modules[0]?.path ?? ''} lists no scenario; name one with --scenario`);
  const flagOf = (id: string): string => {
    const path = pathOf.get(id);
    if (path === undefined) return id;
    return [...pathOf.values()].filter((one) => one === path).length === 1 ? path : `${path}#${id}`;
  };
  return {
    catalogue,
    workers: { catalogueUrl },
    scenarios: [...new Set(scenarios)],
    flagOf,
    flagsOf: (id) => flagWords('scenario', flagOf(id)),
    moduleOf: (id) => pathOf.get(id),
    isPartial: modules.some(({ only }) => only !== undefined),
  };
}

function selected(text: string, scenarios: readonly Scenario[], pathOf: ReadonlyMap<string, string>): readonly Scenario[] {
  if (!isModulePath(text)) return [find('scenario', scenarios, text)];
  const [file, id] = fileAndId(text);
  const own = scenarios.filter((one) => pathOf.get(one.id) === shown(resolve(file)));
  return id === undefined ? own : [find('scenario', own, id)];
}

/** The one scenario that a command of one run needs. Throws UsageError where several were named. */
export function onlyScenario({ scenarios, flagsOf }: Project): Scenario {
  const [first, ...others] = scenarios;
  if (first === undefined || others.length > 0) {
    throw new UsageError(
      `this command takes one scenario, and there are ${scenarios.length}: ${scenarios.map(({ id }) => shellCommand(flagsOf(id))).join(', or ')}`,
    );
  }
  return first;
}

/** The scenario in which a command runs this seed. Throws like `onlyScenario`. */
export function scenarioFor(seed: Seed, project: Project): Scenario {
  const { mix, catalogue } = project;
  return mix === undefined ? onlyScenario(project) : find('scenario', catalogue.scenarios, scenarioOfSeed(seed, mix));
}
