/**
 * Lets a run use `import()` under Vitest. Finding a module is real work, for which the run stands still. Its code then runs in the simulation,
 * except that of a package, which Node loads once for the thread. Each run begins with the modules and mocks with which its test began, and
 * stands still at every import, so it does not depend on what Vitest has cached.
 */
import type { Callable } from '../../src/core/ambient.js';
import { asObject, globalObject, loading, memberOf, running } from '../../src/sim/guard/gate.js';

/** What Vite's module runner keeps of one module. */
interface ModuleNode {
  /** The response of the Vite server. */
  meta: { readonly code?: string } | undefined;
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
  readonly moduleRunner: { readonly evaluator: object; readonly evaluatedModules: { readonly idToModuleMap: Map<string, ModuleNode> } };
  getMockerRegistry(): { readonly registryById: Map<string, Mock>; readonly registryByUrl: Map<string, Mock> };
}

const NOT_EVALUATED = { promise: undefined, exports: undefined, mockedExports: undefined, evaluated: false };

let isServing = false;

function standStillFor(owner: object, name: string): void {
  const original = Reflect.get(owner, name) as Callable;
  Reflect.set(owner, name, (...args: unknown[]): unknown => {
    const work = (): Promise<unknown> => Reflect.apply(original, owner, args) as Promise<unknown>;
    return (isServing ? running()?.withinEvent?.(work) : undefined) ?? work();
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
  const tables = [registryById, registryByUrl, memberOf(memberOf(runner, 'evaluatedModules'), 'idToModuleMap')];
  if (!tables.every((table) => typeof memberOf(table, 'get') === 'function') || !Array.isArray(known.constructor.pendingIds))
    return undefined;
  for (const [owner, name] of realWork) standStillFor(owner, name);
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
    for (const node of this.#allNodes()) {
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
    for (const node of this.#allNodes()) {
      if (isLoading(node) && node.promise !== this.#nodes.get(node)?.promise) Object.assign(node, NOT_EVALUATED);
    }
  }

  restore(): void {
    for (const node of this.#allNodes()) {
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

  #allNodes(): Iterable<ModuleNode> {
    return this.#mocker.moduleRunner.evaluatedModules.idToModuleMap.values();
  }
}

/** Those before the latest run, if its changes are still in place. */
let latest: { readonly modules: ModulesBefore; readonly test: object } | undefined;

/**
 * Serves the imports of one run, and undoes them afterwards.
 * @param test with it, that waits until the next run begins, and does not happen after `keepImports`.
 */
export async function withImports<T>(run: () => Promise<T>, test?: object): Promise<T> {
  const mocker = currentMocker();
  if (mocker === undefined || isServing) return run();
  latest?.modules.restore();
  latest = undefined;
  const modules = new ModulesBefore(mocker);
  isServing = true;
  try {
    return await run();
  } finally {
    isServing = false;
    modules.dropUnfinished();
    if (test === undefined) modules.restore();
    else latest = { modules, test };
  }
}

/** As in Vitest, the next test finds what this one has imported and mocked. */
export function keepImports(test: object): void {
  if (latest?.test === test) latest = undefined;
}
