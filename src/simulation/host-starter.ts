/** Starts the hosts of a simulation: functions with requests between them, and entry modules. */
import type { Platform } from '../core/ports.js';
import type { Environment, ProgramOptions, RunningProcess } from '../sim/environment.js';
import type { HostHandle, HostOptions, Hosts, HostStart } from '../sim/hosts.js';
import { UsageError } from '../core/usage-error.js';
import { hostContext } from './host-context.js';
import type { HostProgram, Sim } from './sim.js';

export function hostStarter(hosts: Hosts, environment: Environment | undefined): Sim['host'] {
  const started: string[] = [];
  const start = <T>(name: string, run: HostStart<T>, options: HostOptions | undefined): HostHandle<T> => {
    const handle = hosts.start(name, run, options);
    started.push(name);
    return handle;
  };
  function host<T>(name: string, program: HostProgram<T>, options?: HostOptions): HostHandle<T>;
  function host(name: string, entryModule: string, options?: HostOptions & ProgramOptions): HostHandle<number>;
  function host<T>(
    name: string,
    program: HostProgram<T> | string,
    options?: HostOptions & ProgramOptions,
  ): HostHandle<T> | HostHandle<number> {
    if (typeof program === 'string') {
      if (environment === undefined) throw new UsageError(`host '${name}' cannot start '${program}': entry modules need Node`);
      const run = environment.program(program, options ?? {}, host);
      return start(name, (_platform, process) => run(process), options);
    }
    const run = async (own: Platform, process: RunningProcess): Promise<T> => {
      const { context, handles } = hostContext(own, () => started);
      const value = await program(context);
      return handles() || process.tcp.isListening() ? await new Promise<never>(() => undefined) : value;
    };
    return start(name, run, options);
  }
  return host;
}
