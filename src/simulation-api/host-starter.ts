/** Starts the hosts of a simulation: functions with requests between them, and entry modules. */
import type { Platform } from '../core/ports.js';
import type { EntryProgram, Environment, ProgramOptions, RunningProcess } from '../core/environment.js';
import { UsageError } from '../core/usage-error.js';
import type { Callers } from './callers.js';
import { type HandlerJudge, hostContext } from './host-context.js';
import type { HostProgram, HostVersion, ServerProgram, Sim, SimHost, UpgradeOptions } from './sim.js';
import type { HostHandle, HostOptions, Hosts, HostStart } from '../core/hosts.js';
import { PROGRAM_OPTIONS, checkedOptions } from './host-options.js';
import { versionControlOf } from '../sim/hosts/hosts.js';
import { unusableVersion, versionIn, versionName, withChanges, withoutVersions } from './host-versions.js';
import { askedDifference, ProgramWatch, sharedPackagesText } from './program-watch.js';
import type { Asked, Caveat } from '../core/run.js';
import { checkOptions, rejectInput } from '../core/options.js';

type Options = HostOptions & ProgramOptions & UpgradeOptions;
type Program = HostProgram<unknown> | string;
/** Paths are relative to the file that has called this function. */
type Called = (...args: never) => unknown;

/** Takes what a run learns about the programs of its hosts. */
export interface ProgramReports {
  asked(asked: Asked): void;
  caveat(caveat: Caveat): void;
  /** Calls back when the function of the simulation has returned. */
  atEnd(callback: () => void): void;
}

/** One version of a host. */
interface Startable {
  readonly program: Program;
  readonly options: Options;
  readonly watch: ProgramWatch;
  readonly entry?: EntryProgram;
  readonly start: HostStart<unknown>;
}

/** @param callers only a simulation has them, and only it has rollouts. */
export function hostStarter(
  hosts: Hosts,
  environment: Environment | undefined,
  callers?: Callers,
  onStart?: (name: string, options: HostOptions, handle: HostHandle<unknown>) => void,
  handlers?: HandlerJudge,
  reports?: ProgramReports,
): Sim['host'] {
  const started: string[] = [];
  /** The variables of the servers so far. */
  let provided: ProgramOptions['env'];

  function startOf(name: string, program: Program, options: Options, called: Called): Startable {
    const watch = new ProgramWatch(name, options, (asked) => reports?.asked(asked));
    if (typeof program === 'string') {
      if (environment === undefined) throw new UsageError(`host '${name}' cannot start '${program}': entry modules need Node`);
      const entry = environment.program(program, options, called);
      const run: HostStart<unknown> = (_platform, process) => {
        watch.starts();
        return entry(process, watch, provided);
      };
      return { program, options, watch, entry, start: run };
    }
    if (typeof program !== 'function')
      throw new UsageError(`host '${name}' needs a function or a path as a string, as in sim.host('${name}', './server.js')`);
    const start = async (own: Platform, process: RunningProcess): Promise<unknown> => {
      watch.starts();
      const { context, handles } = hostContext(own, () => started, process, handlers, environment);
      const returned = callers?.add({ platform: own, sleep: (ms) => context.sleep(ms), isAlive: () => process.isAlive() });
      const value = await program(context);
      if (handles() || process.tcp.isServing()) await new Promise<never>(() => undefined);
      returned?.();
      return value;
    };
    return { program, options, watch, start };
  }

  function compare(name: string, previous: Startable, current: Startable, given: HostVersion): void {
    const shared = (current.entry && previous.entry?.sharedPackages?.(current.entry)) ?? [];
    if (shared.length > 0) reports?.caveat({ id: `shared-packages/${name}`, text: sharedPackagesText(name, shared) });
    reports?.atEnd(() => {
      const asked = askedDifference(name, previous, current, given);
      if (asked !== undefined) reports.asked(asked);
    });
  }

  /** Registers the option `previous`, and lets `restart` take a version. */
  function addVersions(handle: HostHandle<unknown>, current: Startable): void {
    const { name } = handle;
    const { program: first, options } = current;
    const control = versionControlOf(handle);
    const startOfVersion = ({ program = first, ...given }: HostVersion, called: Called): Startable => {
      checkOptions(`another version of host '${name}'`, given, PROGRAM_OPTIONS);
      const changes = checkedOptions({ name, runsFunction: typeof program === 'function', started }, given);
      return startOf(name, program, withChanges(options, changes), called);
    };
    if (options.previous !== undefined) {
      const previous = versionIn(options.previous);
      if (callers === undefined || isServer(first)) rejectInput(withoutVersions(name, 'previous'));
      if (previous === undefined) rejectInput(unusableVersion(name, 'previous'));
      const earlier = startOfVersion(previous, host);
      control.addPrevious(earlier.start);
      compare(name, earlier, current, previous);
    }
    const restartAsItIs = handle.restart.bind(handle);
    function restart(this: unknown, given?: unknown, changes?: ProgramOptions): Promise<void> | void {
      const version = versionIn(given ?? changes);
      if (version !== undefined && !isServer(first)) {
        const whole = { ...version, ...changes };
        return control.restartWith(versionName(whole), startOfVersion(whole, restart).start);
      }
      // As a callback, it gets values that are not meant for it.
      if (this === handle && (given ?? changes) !== undefined)
        rejectInput(isServer(first) ? withoutVersions(name, 'restart()') : unusableVersion(name, 'restart()'));
      return restartAsItIs();
    }
    Object.assign(handle, { restart });
  }

  function host<Methods extends object>(name: string, server: ServerProgram<Methods>, options?: HostOptions): HostHandle<void> & Methods;
  function host<T>(name: string, program: HostProgram<T>, options?: HostOptions & UpgradeOptions): SimHost<T>;
  function host(name: string, entryModule: string, options?: Options): SimHost<number>;
  function host(name: string, program: Program, given?: Options): HostHandle<unknown> {
    const usable = checkedOptions({ name, runsFunction: typeof program === 'function', started }, given);
    const current = startOf(name, program, usable, host);
    const server = program as Partial<ServerProgram<object>>;
    const options = { ...usable, restart: usable.restart ?? server.restart ?? 'never' };
    const handle = hosts.start(name, current.start, { ...options, isManaged: server.isManaged });
    if (server.envOf !== undefined) provided = { ...server.envOf(name), ...provided };
    started.push(name);
    callers?.share(handle);
    onStart?.(name, options, handle);
    addVersions(handle, { ...current, options });
    return Object.defineProperties(handle, Object.getOwnPropertyDescriptors(server.methodsOf?.(handle) ?? {}));
  }
  return host;
}

/** The methods of its handle belong to its first program. */
const isServer = (program: Program): boolean => typeof program === 'function' && 'methodsOf' in program;
