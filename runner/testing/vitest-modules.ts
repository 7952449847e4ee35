/**
 * Lets a run use `import()` under Vitest. Finding a module is real work, for which the run stands still. Its code then runs in the simulation,
 * except that of a package, which Node loads once for the thread. Each run begins with the modules and mocks with which its test began, and
 * stands still at every import, so it does not depend on what Vitest has cached. `import-waits.ts` then lets simulated time pass.
 */
import { isAbsolute } from 'node:path';
import type { Callable } from '../../src/core/ambient.js';
import { notePrivateValues } from '../../src/node/ignored-files.js';
import { listenForClockReads } from '../../src/sim/guard/clock-reads.js';
import { asObject, framesBelow, globalObject, loading, memberOf, running } from '../../src/sim/guard/gate.js';
import { ImportWaits } from './import-waits.js';

/** What Vite's module runner keeps of one module. */
interface ModuleNode {
  readonly file?: string;
  /** The response of the Vite server. */
  meta: { readonly code?: string; readonly type?: string } | undefined;
  promise: Promise<unknown> | undefined;
  exports: unknown;
  mockedExports?: unknown;
  evaluated: boolean;
}

interface Mock {
  /** What its factory has returned. */
  cache?: unknown;
}

interface Mocker {
  /** The calls of `vi.doMock` and `vi.doUnmock` that the next import carries out. */
  readonly constructor: { readonly pendingIds: unknown[] };
  readonly moduleRunner: {
    readonly evaluator: object;
    readonly evaluatedModules: { readonly idToModuleMap: Map<string, ModuleNode>; readonly fileToModulesMap: Map<string, Set<ModuleNode>> };
  };
  getMockerRegistry(): { readonly registryById: Map<string, Mock>; readonly registryByUrl: Map<string, Mock> };
}

const NOT_EVALUATED = { promise: undefined, exports: undefined, mockedExports: undefined, evaluated: false };

/** Of the run whose imports are being served. */
let waits: ImportWaits | undefined;

function standStillFor(owner: object, name: string): void {
  const original = Reflect.get(owner, name) as Callable;
  Reflect.set(owner, name, (...args: unknown[]): unknown => {
    const work = (): Promise<unknown> => Reflect.apply(original, owner, args) as Promise<unknown>;
    return (waits === undefined ? undefined : running()?.withinEvent?.(work)) ?? work();
  });
}

const nodesOf = ({ moduleRunner }: Mocker): readonly ModuleNode[] => [...moduleRunner.evaluatedModules.idToModuleMap.values()];

/** Vitest has these at once: loaded modules, mocks, and those of Node. The imports of a module that is loading are part of its own wait. */
function isAtHand({ promise, meta }: ModuleNode, importer: unknown, mocker: Mocker): boolean {
  if (promise !== undefined || meta?.code === '' || meta?.type === 'builtin') return true;
  return nodesOf(mocker).some((node) => isLoading(node) && node.file === importer);
}

/** The wait comes before the module has a promise, on which other processes would hang if this one were killed. */
function waitForNewModules(mocker: Mocker): void {
  const { moduleRunner } = mocker;
  const find = memberOf(moduleRunner, 'cachedModule') as Callable;
  Reflect.set(moduleRunner, 'cachedModule', (...args: unknown[]): Promise<unknown> => {
    const found = Reflect.apply(find, moduleRunner, args) as Promise<ModuleNode>;
    const [own, ambient] = [waits, running()];
    if (own === undefined || ambient === undefined) return found;
    return found.then((node) => (isAtHand(node, args[1], mocker) ? node : own.waitFor(node, ambient).then(() => node)));
  });
}

/** Undefined outside of Vitest, and if it loads modules in another way. The guard then refuses the imports. */
function adoptMocker(): Mocker | undefined {
  const mocker = globalObject('__vitest_mocker__');
  const runner = asObject(memberOf(mocker, 'moduleRunner'));
  const evaluator = asObject(memberOf(runner, 'evaluator'));
  if (mocker === undefined || runner === undefined || evaluator === undefined) return undefined;
  const realWork = [
    [runner, 'cachedModule'],
    [evaluator, 'runExternalModule'],
    [mocker, 'resolveId'],
  ] as const;
  const functions = [...realWork, [mocker, 'findMockRedirect'], [mocker, 'getMockerRegistry']] as const;
  if (!functions.every(([owner, name]) => typeof memberOf(owner, name) === 'function')) return undefined;
  const known = mocker as unknown as Mocker;
  const { registryById, registryByUrl } = known.getMockerRegistry();
  const modules = memberOf(runner, 'evaluatedModules');
  const tables = [registryById, registryByUrl, memberOf(modules, 'idToModuleMap'), memberOf(modules, 'fileToModulesMap')];
  if (!tables.every((table) => typeof memberOf(table, 'get') === 'function') || !Array.isArray(known.constructor.pendingIds))
    return undefined;
  for (const [owner, name] of realWork) standStillFor(owner, name);
  waitForNewModules(known);
  // It looks for `__mocks__` on the real disk.
  const findRedirect = memberOf(mocker, 'findMockRedirect') as Callable;
  Reflect.set(mocker, 'findMockRedirect', (...args: unknown[]) => loading(() => Reflect.apply(findRedirect, mocker, args)));
  return known;
}

/** Each test file may have a module runner of its own. */
const adopted = new WeakMap<object, Mocker | undefined>();

function currentMocker(): Mocker | undefined {
  const mocker = globalObject('__vitest_mocker__');
  if (mocker !== undefined && !adopted.has(mocker)) adopted.set(mocker, adoptMocker());
  return mocker && adopted.get(mocker);
}

const isLoading = ({ promise, evaluated }: ModuleNode): boolean => promise !== undefined && !evaluated;

function refill<Key, Value>(table: Map<Key, Value>, entries: ReadonlyMap<Key, Value>): void {
  table.clear();
  for (const [key, value] of entries) table.set(key, value);
}

/** The modules and mocks before a run. */
class ModulesBefore {
  readonly #mocker: Mocker;
  readonly #nodes = new Map<ModuleNode, ModuleNode>();
  readonly #mocks: readonly (readonly [table: Map<string, Mock>, entries: ReadonlyMap<string, Mock>])[];
  readonly #factoryResults: readonly (readonly [Mock, unknown])[];
  readonly #pendingMocks: readonly unknown[];

  constructor(mocker: Mocker) {
    this.#mocker = mocker;
    for (const node of nodesOf(this.#mocker)) {
      const { meta, promise, exports, mockedExports, evaluated } = node;
      this.#nodes.set(node, { meta, promise, exports, mockedExports, evaluated });
    }
    const { registryById, registryByUrl } = mocker.getMockerRegistry();
    this.#mocks = [registryById, registryByUrl].map((table) => [table, new Map(table)]);
    this.#factoryResults = Array.from(registryById.values(), (mock) => [mock, mock.cache]);
    this.#pendingMocks = [...mocker.constructor.pendingIds];
  }

  /** A module whose top-level code the end of the run has cut off would keep all later imports waiting. */
  dropUnfinished(): void {
    for (const node of nodesOf(this.#mocker)) {
      if (isLoading(node) && node.promise !== this.#nodes.get(node)?.promise) Object.assign(node, NOT_EVALUATED);
    }
  }

  restore(): void {
    for (const node of nodesOf(this.#mocker)) {
      const before = this.#nodes.get(node);
      // The response for a mock has no code. Other responses stay, which saves requests.
      if (before === undefined) Object.assign(node, NOT_EVALUATED, node.meta?.code === '' && { meta: undefined });
      else if (!isLoading(before)) Object.assign(node, before, { meta: before.meta ?? (node.meta?.code === '' ? undefined : node.meta) });
    }
    for (const [table, entries] of this.#mocks) refill(table, entries);
    for (const [mock, result] of this.#factoryResults) mock.cache = result;
    // The list belongs to a base class.
    this.#mocker.constructor.pendingIds.splice(0, Number.POSITIVE_INFINITY, ...this.#pendingMocks);
  }

  /** Whether the run has evaluated the module. */
  isNew(node: ModuleNode): boolean {
    return node.promise !== undefined && node.promise !== this.#nodes.get(node)?.promise;
  }
}

/** A clock may be read through a few functions of packages. */
const FRAMES_MAX = 16;

/** What runs have evaluated and later tests find, by the promise of each module. */
const ofEarlierRuns = new WeakSet<Promise<unknown>>();

const isOfEarlierRun = ({ promise }: ModuleNode): boolean => promise !== undefined && ofEarlierRuns.has(promise);

/** Notices whether a module that any run has imported reads a clock, except a package. Each run has its own time, so no other may get that module. */
class ClockReads {
  hasHappened = false;
  readonly #isImported: (node: ModuleNode) => boolean;
  readonly #mocker: Mocker;
  readonly #hasEarlier: boolean;

  constructor(mocker: Mocker, before: ModulesBefore) {
    this.#mocker = mocker;
    this.#isImported = (node) => node.meta?.code !== undefined && (before.isNew(node) || isOfEarlierRun(node));
    this.#hasEarlier = nodesOf(mocker).some(isOfEarlierRun);
  }

  readonly note = (): void => {
    if (this.hasHappened || (!this.#hasEarlier && waits?.hasBegun !== true)) return;
    const files = framesBelow(this.note, FRAMES_MAX).map((frame) => frame.getFileName()?.replace(/\?.*/, ''));
    const byFile = this.#mocker.moduleRunner.evaluatedModules.fileToModulesMap;
    this.hasHappened = files.some((file) => [...(byFile.get(file ?? '') ?? [])].some(this.#isImported));
  };
}

const unloaded = new WeakSet<Mocker>();

/** Whether an earlier test of this file has left modules that the present one does not get. */
export function hasUnloadedModules(): boolean {
  const mocker = currentMocker();
  return mocker !== undefined && unloaded.has(mocker);
}

/** All of them, since they refer to each other. */
function unloadEarlier(mocker: Mocker): void {
  const nodes = nodesOf(mocker).filter(isOfEarlierRun);
  if (nodes.length > 0) unloaded.add(mocker);
  for (const node of nodes) Object.assign(node, NOT_EVALUATED);
}

/** Those before the latest run, if its changes are still in place. */
let latest: { readonly modules: ModulesBefore; readonly test: object; readonly hasReadClock: boolean } | undefined;

/**
 * Serves the imports of one run, and undoes them afterwards.
 * @param test with it, that waits until the next run begins, and does not happen after `keepImports`.
 */
export async function withImports<T>(run: () => Promise<T>, test?: object): Promise<T> {
  const mocker = currentMocker();
  if (mocker === undefined || waits !== undefined) return run();
  latest?.modules.restore();
  if (latest?.hasReadClock === true) unloadEarlier(mocker);
  latest = undefined;
  const modules = new ModulesBefore(mocker);
  const reads = new ClockReads(mocker, modules);
  waits = new ImportWaits();
  listenForClockReads(reads.note);
  try {
    return await run();
  } finally {
    listenForClockReads(undefined);
    waits.end();
    waits = undefined;
    for (const { file } of nodesOf(mocker)) if (file !== undefined && isAbsolute(file)) notePrivateValues(file);
    modules.dropUnfinished();
    if (test !== undefined) latest = { modules, test, hasReadClock: reads.hasHappened };
    else {
      modules.restore();
      if (reads.hasHappened) unloadEarlier(mocker);
    }
  }
}

/** As in Vitest, the next test finds what this one has imported and mocked. It loads the modules again if any of them has read a clock. */
export function keepImports(test: object): void {
  const mocker = currentMocker();
  if (latest?.test !== test || mocker === undefined) return;
  const { modules, hasReadClock } = latest;
  latest = undefined;
  for (const node of nodesOf(mocker)) if (node.promise !== undefined && modules.isNew(node)) ofEarlierRuns.add(node.promise);
  if (hasReadClock) unloadEarlier(mocker);
}
