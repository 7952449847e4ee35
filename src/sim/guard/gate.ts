/**
 * Decides which calls reach the real world. Every stand-in (a function that replaces `setTimeout`, `fs.readFile` and so on) asks here
 * first. If no guard is installed or no simulated process is running, the original is called. Otherwise the simulation serves or refuses
 * the call. Each thread has its own state, because each has its own globals.
 */
import type { Entry, Section } from './swap.js';
import type { Ambient, Callable, Call } from '../../core/ambient.js';
import { withRealPaths } from '../hosts/stack-paths.js';

export const NOT_PROVIDED: unique symbol = Symbol('not provided');

/** Under this name an environment may provide the error for a refused function. The program may catch it, and the run then continues. */
export const REFUSAL = 'kelpie-dst.refusal';

/** A use of the real world that was refused. */
export interface AmbientUse {
  readonly node: string;
  /** The function that was used: `fs.readFile`, `Math.random`. */
  readonly api: string;
  /** What to do instead, as a request: `use platform.clock.sleep`. */
  readonly remedy: string;
  readonly stack: string;
}

/** Thrown where a simulated program uses the real world. The run fails even if the program catches it. */
export class AmbientUseError extends Error {
  override readonly name = 'AmbientUseError';
  constructor(
    readonly node: string,
    readonly api: string,
    readonly remedy: string,
    message: string,
  ) {
    super(message);
  }
}

/** What the gate needs to know of the installed guard. */
export interface InstalledGuard {
  readonly mode: 'strict' | 'adopt';
  /** The simulated process whose code runs now. Undefined while the host's code runs. */
  current(): Ambient | undefined;
  refused(use: AmbientUse): void;
  readonly abort?: ((error: Error) => void) | undefined;
  /** Whether a watchdog has terminated code of this run. */
  readonly wasTerminated?: (() => boolean) | undefined;
}

/** Returns `NOT_PROVIDED` for a use that has to be refused. */
export type Serve = (call: Call) => unknown;

interface RuleBase {
  /** Its name in messages. */
  readonly api: string;
  /** What to do instead, as a request: `use platform.clock.sleep`. */
  readonly remedy: string;
  /** Calls that do not touch the real world, or whose arguments the original rejects. Both modes pass them to the original. */
  passes?(args: readonly unknown[], constructs: boolean): boolean;
  /** What Node's module loader gets, if it calls the function: the original, or a refusal. */
  readonly forLoader?: 'original' | RefusedRule;
  /** True if reading the property is already a use, not only calling its value. */
  readonly reads?: true;
  /**
   * Rules for functions that are properties of this function, such as `hrtime.bigint`. Without a rule, they are refused if this function
   * is.
   */
  readonly carries?: Readonly<Record<PropertyKey, Rule>>;
}

/** Served in adopt mode, refused in strict mode. */
interface ServedRule extends RuleBase {
  readonly kind: 'served';
  readonly serve: Serve;
}

/** Refused in both modes. */
interface RefusedRule extends RuleBase {
  readonly kind: 'refused';
}

/** Served in both modes. */
interface AllowedRule extends RuleBase {
  readonly kind: 'allowed';
  readonly serve: Serve;
}

/** The original, unless the environment of the process provides its own. */
interface ProvidedRule extends RuleBase {
  readonly kind: 'provided';
}

export type Rule = ServedRule | RefusedRule | AllowedRule | ProvidedRule;

/** For a loader that waits for the real world. The host would never continue in its run, and would continue later outside of it. */
export const REFUSED_IMPORT: RefusedRule = {
  kind: 'refused',
  api: 'import()',
  remedy: "import the module at the top of the file, or start the program as a module: sim.host(name, './main.js')",
};

/**
 * Everything that the gate knows while one run is guarded. A watchdog can terminate code anywhere, and no `finally` runs then. So whatever opens
 * the gate is kept here and ends with its run: nothing in this module outlives a run, and the next one starts closed.
 */
interface Guarding {
  readonly guard: InstalledGuard;
  /** Number of running calls that may use the real world (console, the module loader). */
  passing: number;
  /** Stands for the running process while it loads modules. */
  acting: Ambient | undefined;
  /** Restores what `callersOf` has changed of `Error`, while it is changed. */
  restoreError: (() => void) | undefined;
}

let guarding: Guarding | undefined;

/** Starts guarding. Throws if a guard is installed already, because two simulations in one thread would serve each other's time. */
export function startGuarding(guard: InstalledGuard): void {
  if (guarding !== undefined) {
    throw new Error(
      'a guard is installed in this thread already: uninstall it first, or run the other simulation in another worker thread',
    );
  }
  guarding = { guard, passing: 0, acting: undefined, restoreError: undefined };
}

export function stopGuarding(): void {
  guarding?.restoreError?.();
  guarding = undefined;
}

/** The simulated process whose code runs now and must be guarded. */
export function running(): Ambient | undefined {
  if (guarding === undefined) return undefined;
  // After a termination the count is stale, and callbacks that the program had queued still run.
  if (guarding.passing > 0 && guarding.guard.wasTerminated?.() !== true) return undefined;
  return guarding.acting ?? guarding.guard.current();
}

/** Runs the action with another world than the running process has, until it returns. */
export function actingAs<T>(change: (own: Ambient) => Ambient, action: () => T): T {
  const own = running();
  return own === undefined ? action() : actingFor(change(own), action);
}

/** Runs the action as that process, even between two callbacks. */
export function actingFor<T>(ambient: Ambient, action: () => T): T {
  const now = guarding;
  if (now === undefined) return action();
  const before = now.acting;
  now.acting = ambient;
  try {
    return action();
  } finally {
    now.acting = before;
  }
}

/** Ends the guarded run, if there is one. It then throws this error. */
export const abortRun = (error: Error): void => guarding?.guard.abort?.(error);

/** An object that stands for the guarded run, if there is one. */
export const currentRun = (): object | undefined => guarding?.guard;

export const isAdopting = (): boolean => guarding?.guard.mode === 'adopt';

/** Whether code of a simulated process runs now. */
export const isSimulating = (): boolean => running() !== undefined;

/** Runs the action with access to the real world. It must not call code of the program. */
export function unguarded<T>(action: () => T): T {
  const now = guarding;
  if (now === undefined) return action();
  now.passing += 1;
  try {
    return action();
  } finally {
    now.passing -= 1;
  }
}

/** Runs an action that may take long, as the running process. Watchdogs do not count its time. */
export const unwatched = <T>(action: () => T): T => (running()?.unwatched ?? ((work) => work()))(action);

/** Loads or compiles code: with access to the real world, and for as long as it takes. */
export const loading = <T>(action: () => T): T => unwatched(() => unguarded(action));

const REFUSED_STACK_FRAMES_MAX = 50;

function refuse(ambient: Ambient, mode: 'strict' | 'adopt', rule: Rule, stand: Callable): AmbientUseError {
  const refusal =
    rule.kind === 'served' && mode === 'strict' ? 'strict mode refuses that (adopt mode would serve it)' : `${mode} mode refuses that`;
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = REFUSED_STACK_FRAMES_MAX;
  const error = new AmbientUseError(
    ambient.node,
    rule.api,
    rule.remedy,
    `node ${ambient.node} used ${rule.api} of the real world; ${refusal}, because a run must depend only on its seed; ${rule.remedy}`,
  );
  Error.captureStackTrace?.(error, stand);
  Error.stackTraceLimit = limit;
  guarding?.guard.refused({ node: ambient.node, api: rule.api, remedy: rule.remedy, stack: withRealPaths(error.stack ?? error.message) });
  return error;
}

/**
 * Parts of Node that call the public functions for their own purposes: the module loader reads files, and the handler of uncaught exceptions
 * sets an immediate. Other parts call them for the program (`util.promisify(fs.readFile)`, a stream over a file, `fetch`), so their calls are
 * refused.
 */
const NODES_OWN = /^node:internal\/(?:modules\/|source_map\/|deps\/(?!undici)|process\/execution$)/;
const LOADER = /^node:internal\/modules\//;
const REQUIRE_LOADER = 'node:internal/modules/cjs/loader';

/** The files of the innermost frames below a function that is running. This costs a stack trace, so it is called only where it matters. */
export const callersOf = (called: (...args: never) => unknown, frames: number): readonly string[] =>
  framesBelow(called, frames).map((site) => site.getFileName() ?? '');

const RAW_SITES: PropertyDescriptor = { value: (_error: Error, sites: unknown) => sites, writable: true, configurable: true };

/** The frames themselves, without source maps. Empty outside of a run. */
export function framesBelow(called: (...args: never) => unknown, frames: number): readonly NodeJS.CallSite[] {
  const now = guarding;
  if (Error.captureStackTrace === undefined || now === undefined) return [];
  const prepare = Reflect.getOwnPropertyDescriptor(Error, 'prepareStackTrace');
  const limit = Error.stackTraceLimit;
  const restore = (): void => {
    Error.stackTraceLimit = limit;
    if (prepare === undefined) Reflect.deleteProperty(Error, 'prepareStackTrace');
    else Reflect.defineProperty(Error, 'prepareStackTrace', prepare);
    now.restoreError = undefined;
  };
  now.restoreError = restore;
  const seen: { stack?: unknown } = {};
  try {
    // An assignment would call the setter of a simulated process.
    Reflect.defineProperty(Error, 'prepareStackTrace', RAW_SITES);
    Error.stackTraceLimit = frames;
    Error.captureStackTrace(seen, called);
    // V8 formats the stack when it is first read, so read it before the hook is restored.
    const sites = seen.stack;
    return Array.isArray(sites) ? (sites as NodeJS.CallSite[]) : [];
  } finally {
    restore();
  }
}

const calledBy = (files: RegExp, stand: Callable): boolean => files.test(callersOf(stand, 1)[0] ?? '');

/** Between a function of `fs` and the loader, there may be other functions of `fs`, or a hook of `require` such as that of tsx. */
const HOOK_FRAMES_MAX = 8;

function isLoaderCalling(stand: Callable): boolean {
  const frames = framesBelow(stand, HOOK_FRAMES_MAX).filter((frame) => frame.getFileName() !== 'node:fs');
  const nearest = frames.find((frame) => LOADER.test(frame.getFileName() ?? ''));
  if (nearest === undefined) return false;
  // `_compile` calls the code of the module itself.
  const callsHook =
    nearest.getFileName() === REQUIRE_LOADER && !`${nearest.getFunctionName()} ${nearest.getMethodName()}`.includes('_compile');
  return nearest === frames[0] || callsHook;
}

/** Calls or constructs the original. */
export function through(original: Callable, receiver: unknown, args: readonly unknown[], newTarget: Callable | undefined): unknown {
  return newTarget === undefined ? Reflect.apply(original, receiver, args) : Reflect.construct(original, args, newTarget);
}

function decide(
  rule: Rule,
  stand: Callable,
  original: Callable,
  receiver: unknown,
  args: readonly unknown[],
  newTarget: Callable | undefined,
): unknown {
  const ambient = running();
  const installed = guarding?.guard;
  const target = newTarget === stand ? original : newTarget;
  if (ambient === undefined || installed === undefined || rule.passes?.(args, newTarget !== undefined) === true) {
    return through(original, receiver, args, target);
  }
  if (rule.kind === 'allowed' || (rule.kind === 'served' && installed.mode === 'adopt')) {
    const served = rule.serve({ ambient, original, receiver, args, newTarget: target });
    if (served !== NOT_PROVIDED) return served;
  }
  if (rule.forLoader !== undefined && isLoaderCalling(stand)) {
    if (rule.forLoader !== 'original') throw refuse(ambient, installed.mode, rule.forLoader, stand);
    return unguarded(() => through(original, receiver, args, target));
  }
  if (ambient.provide !== undefined) {
    const provided = ambient.provide(rule.api, { ambient, original, receiver, args, newTarget: target });
    if (provided !== NOT_PROVIDED) return provided;
  }
  if (rule.kind === 'provided') return through(original, receiver, args, target);
  if (calledBy(NODES_OWN, stand)) return unguarded(() => through(original, receiver, args, target));
  const catchable = ambient.provide?.(REFUSAL, { ambient, original, receiver, args: [rule.api], newTarget: undefined });
  if (!(catchable instanceof Error)) throw refuse(ambient, installed.mode, rule, stand);
  Error.captureStackTrace(catchable, stand);
  throw catchable;
}

/**
 * One stand-in for each original, so that functions that were identical, such as `timers.setTimeout` and `globalThis.setTimeout`, still
 * are.
 */
const stands = new WeakMap<Callable, Callable>();
const isStand = new WeakSet<Callable>();

/** Own properties of every function. They are not copied to a stand-in, which has its own. */
const OWN_OF_FUNCTIONS: ReadonlySet<PropertyKey> = new Set(['prototype', 'arguments', 'caller']);

/** The function that replaces `original` under the rule. It has the same name, length, prototype and properties. */
export function standIn(original: Callable, rule: Rule): Callable {
  if (isStand.has(original)) return original;
  const known = stands.get(original);
  if (known !== undefined) return known;
  const prototype = Reflect.getOwnPropertyDescriptor(original, 'prototype');
  let stand: Callable;
  if (prototype === undefined) {
    // Like the original, a method has no prototype and cannot be called with `new`.
    stand = {
      method(this: unknown, ...args: unknown[]): unknown {
        return decide(rule, stand, original, this, args, undefined);
      },
    }.method;
  } else {
    stand = function (this: unknown, ...args: unknown[]): unknown {
      return decide(rule, stand, original, this, args, new.target);
    };
    Reflect.defineProperty(stand, 'prototype', { value: prototype.value, writable: prototype.writable ?? false });
  }
  stands.set(original, stand);
  isStand.add(stand);
  Object.setPrototypeOf(stand, Object.getPrototypeOf(original));
  for (const key of Reflect.ownKeys(original)) {
    if (OWN_OF_FUNCTIONS.has(key)) continue;
    const descriptor = Reflect.getOwnPropertyDescriptor(original, key);
    if (descriptor !== undefined) Reflect.defineProperty(stand, key, carried(original, key, descriptor, rule));
  }
  return stand;
}

function carried(original: Callable, key: PropertyKey, descriptor: PropertyDescriptor, rule: Rule): PropertyDescriptor {
  const own = rule.carries?.[key] ?? (rule.kind === 'refused' ? { ...rule, api: `${rule.api}.${String(key)}` } : undefined);
  if (own === undefined) return descriptor;
  const value: unknown = descriptor.get === undefined ? descriptor.value : Reflect.apply(descriptor.get, original, []);
  if (typeof value !== 'function') return descriptor;
  return { value: standIn(value as Callable, own), writable: true, enumerable: descriptor.enumerable ?? false, configurable: true };
}

/** A lazy global redefines itself on the first read. That would remove the guard's getter. */
function keepingGlobal(key: PropertyKey, get: () => unknown): Callable {
  return (): unknown => {
    const before = Reflect.getOwnPropertyDescriptor(globalThis, key);
    const value: unknown = Reflect.apply(get, globalThis, []);
    if (before !== undefined) Reflect.defineProperty(globalThis, key, before);
    return value;
  };
}

export const isStandIn = (value: unknown): boolean => isStand.has(value as Callable);

/** Replaces a property under a rule. */
export function ruled(target: object, key: PropertyKey, rule: Rule): Entry {
  return {
    key,
    isPerProcess: rule.kind === 'provided' && rule.reads === true,
    replace(original): PropertyDescriptor | undefined {
      if (original.get === undefined) {
        if (rule.reads === true) {
          let value: unknown = original.value;
          const { enumerable = false } = original;
          const set = (given: unknown): void => {
            value = given;
          };
          return { get: standIn(() => value, rule), ...(original.writable === true ? { set } : {}), enumerable, configurable: true };
        }
        return typeof original.value === 'function' ? { ...original, value: standIn(original.value as Callable, rule) } : undefined;
      }
      const { get, set, enumerable = false, configurable = false } = original;
      if (rule.reads === true) return { ...original, get: standIn(target === globalThis ? keepingGlobal(key, get) : get, rule) };
      const value: unknown = Reflect.apply(get, target, []);
      if (typeof value !== 'function') return undefined;
      const stand = standIn(value as Callable, rule);
      return {
        get: () => stand,
        // An assignment by a simulated process lasts until the property is restored. One by the host calls the original setter.
        set: (given: unknown) => {
          if (set !== undefined && running() === undefined) Reflect.apply(set, target, [given]);
          else Reflect.defineProperty(target, key, { value: given, writable: true, enumerable, configurable });
        },
        enumerable,
        configurable,
      };
    },
  };
}

/** A section from rules by name. Names that the platform does not have are ignored. */
export function rules(name: string, locate: () => object | undefined, byKey: Readonly<Record<PropertyKey, Rule>>): Section {
  return {
    name,
    locate,
    entries: (target) => Reflect.ownKeys(byKey).flatMap((key) => (byKey[key] === undefined ? [] : [ruled(target, key, byKey[key])])),
  };
}

/** The names of all properties that are functions or getters, for modules that are guarded as a whole. */
export function functionKeys(target: object): string[] {
  return Object.getOwnPropertyNames(target).filter((key) => {
    const descriptor = Reflect.getOwnPropertyDescriptor(target, key);
    return (
      descriptor !== undefined &&
      (typeof descriptor.value === 'function' || (descriptor.get !== undefined && descriptor.configurable === true))
    );
  });
}

/** A built-in module of Node, or undefined if this version lacks it. */
export const builtin = (name: string): object | undefined => globalThis.process.getBuiltinModule(name);

/** Makes named imports of Node's built-in modules follow their module objects. */
export function syncImports(): void {
  globalThis.process.getBuiltinModule('module').syncBuiltinESMExports();
}

/** A value of the global object, which the platform may not have. */
function globalValue(name: string): unknown {
  return Reflect.get(globalThis, name);
}

/** An object found at a global name, such as `crypto`. */
export function globalObject(name: string): object | undefined {
  return asObject(globalValue(name));
}

/** The prototype of a class that a built-in module exports. */
export function classPrototype(moduleName: string, className: string): object | undefined {
  return asObject(memberOf(memberOf(builtin(moduleName), className), 'prototype'));
}

/** The property of a value; undefined if the value is not an object. */
export function memberOf(value: unknown, name: string): unknown {
  const found = asObject(value);
  return found === undefined ? undefined : Reflect.get(found, name);
}

/** The prototype of an object; undefined if the value is not an object. */
export function prototypeOf(value: unknown): object | undefined {
  const found = asObject(value);
  return found === undefined ? undefined : asObject(Object.getPrototypeOf(found));
}

/** The value if it can have properties. */
export function asObject(value: unknown): object | undefined {
  return typeof value === 'function' || (typeof value === 'object' && value !== null) ? value : undefined;
}

/** The same kind of rule for many names. */
export function eachRule(names: readonly string[], rule: (name: string) => Rule): Record<string, Rule> {
  return Object.fromEntries(names.map((name) => [name, rule(name)]));
}
