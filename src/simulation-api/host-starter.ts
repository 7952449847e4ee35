/** Starts the hosts of a simulation: functions with requests between them, and entry modules. */
import type { Platform } from '../core/ports.js';
import type { Environment, ProgramOptions, RunningProcess } from '../core/environment.js';
import { UsageError } from '../core/usage-error.js';
import type { Callers } from './callers.js';
import { hostContext } from './host-context.js';
import type { HostProgram, ServerProgram, Sim } from './sim.js';
import type { HostHandle, HostOptions, Hosts, HostStart } from '../core/hosts.js';
import { usableOptions } from './host-options.js';
import { ignoredIn, reportIgnored } from '../core/ignored-input.js';

export function hostStarter(
  hosts: Hosts,
  environment: Environment | undefined,
  callers?: Callers,
  onStart?: (name: string, options: HostOptions, handle: HostHandle<unknown>) => void,
  onAssertion?: (error: Error) => void,
): Sim['host'] {
  const started: string[] = [];
  const start = <T>(name: string, run: HostStart<T>, options: HostOptions | undefined): HostHandle<T> => {
    const handle = hosts.start(name, run, options);
    started.push(name);
    callers?.share(handle);
    onStart?.(name, options ?? {}, handle);
    return handle;
  };
  function host<Methods extends object>(name: string, server: ServerProgram<Methods>, options?: HostOptions): HostHandle<void> & Methods;
  function host<T>(name: string, program: HostProgram<T>, options?: HostOptions): HostHandle<T>;
  function host(name: string, entryModule: string, options?: HostOptions & ProgramOptions): HostHandle<number>;
  function host<T>(
    name: string,
    program: HostProgram<T> | string,
    given?: HostOptions & ProgramOptions,
  ): HostHandle<T> | HostHandle<number> {
    if (typeof program !== 'string' && typeof program !== 'function')
      throw new UsageError(`host '${name}' needs a function or a path as a string, as in sim.host('${name}', './server.js')`);
    const options = usableOptions({ name, runsFunction: typeof program === 'function', started }, given);
    reportIgnored(ignoredIn(program));
    if (typeof program === 'string') {
      if (environment === undefined) throw new UsageError(`host '${name}' cannot start '${program}': entry modules need Node`);
      const run = environment.program(program, options, host);
      return start(name, (_platform, process) => run(process), options);
    }
    const run = async (own: Platform, process: RunningProcess): Promise<T> => {
      const { context, handles } = hostContext(own, () => started, process, onAssertion);
      const returned = callers?.add({ platform: own, sleep: (ms) => context.sleep(ms), isAlive: () => process.isAlive() });
      const value = await program(context);
      if (handles() || process.tcp.isServing()) await new Promise<never>(() => undefined);
      returned?.();
      return value;
    };
    const server = program as Partial<ServerProgram<object>>;
    const handle = start(name, run, { ...options, restart: options.restart ?? server.restart ?? 'never' });
    const methods = server.methodsOf?.(handle) ?? {};
    return Object.defineProperties(handle, Object.getOwnPropertyDescriptors(methods));
  }
  return host;
}
