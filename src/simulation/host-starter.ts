/** Starts the hosts of a simulation: functions with requests between them, and entry modules. */
import type { Platform } from '../core/ports.js';
import type { Environment, ProgramOptions, RunningProcess } from '../core/environment.js';
import { UsageError } from '../core/usage-error.js';
import type { Callers } from './callers.js';
import { hostContext } from './host-context.js';
import type { HostProgram, ServerProgram, Sim } from './sim.js';
import { checkOptions, type OptionNames } from '../core/options.js';
import type { HostHandle, HostOptions, Hosts, HostStart, RestartPolicy } from '../core/hosts.js';

export const PROGRAM_OPTIONS: OptionNames<ProgramOptions> = {
  env: true,
  args: true,
  stdin: true,
  files: true,
  modules: true,
  addons: true,
  ports: true,
};
const HOST_OPTIONS: OptionNames<HostOptions & ProgramOptions> = { restart: true, outside: true, machine: true, ...PROGRAM_OPTIONS };
const RESTART_POLICIES: readonly RestartPolicy[] = ['never', 'on-failure', 'always'];

const areTexts = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.values(value).every((one) => typeof one === 'string');

function checkProgramOptions(name: string, { modules = {}, addons = [], ports = {}, stdin = '' }: ProgramOptions): void {
  const refuse = (option: string, value: unknown, example: string): never => {
    throw new UsageError(`host '${name}': ${option} must look like ${example}, not ${JSON.stringify(value)}`);
  };
  if (!areTexts(modules) || Array.isArray(modules)) refuse('modules', modules, "{ stripe: './fake-stripe.ts' }");
  if (typeof stdin !== 'string' && !(stdin instanceof Uint8Array)) refuse('stdin', stdin, "'a line\\n'");
  if (!areTexts(addons) || !Array.isArray(addons)) refuse('addons', addons, "['sharp']");
  const isForwarding = ([port, to]: readonly [string, string]): boolean => /^[1-9]\d*$/.test(port) && /^[\w.-]+(?::\d+)?$/.test(to);
  if (!areTexts(ports) || !Object.entries(ports).every(isForwarding)) refuse('ports', ports, "{ 5432: 'db', 8081: 'bank:80' }");
}

function checkHostOptions(name: string, program: unknown, options: (HostOptions & ProgramOptions) | undefined): void {
  if (typeof program !== 'string' && typeof program !== 'function')
    throw new UsageError(`host '${name}' needs a function or a path as a string, as in sim.host('${name}', './server.js')`);
  checkOptions(`host '${name}'`, options, HOST_OPTIONS);
  if (options === undefined) return;
  if (options.restart !== undefined && !RESTART_POLICIES.includes(options.restart)) {
    throw new UsageError(
      `host '${name}': restart must be one of '${RESTART_POLICIES.join("', '")}', not ${JSON.stringify(options.restart)}`,
    );
  }
  checkProgramOptions(name, options);
  const idle = Object.keys(PROGRAM_OPTIONS).find((option) => Reflect.get(options, option) !== undefined);
  if (idle === undefined || typeof program !== 'function') return;
  throw new UsageError(
    `host '${name}' runs a function, so the option '${idle}' has no effect; remove it, or start a file, as in sim.host('${name}', './server.js', options)`,
  );
}

export function hostStarter(
  hosts: Hosts,
  environment: Environment | undefined,
  callers?: Callers,
  onStart?: (name: string, options: HostOptions) => void,
): Sim['host'] {
  const started: string[] = [];
  const start = <T>(name: string, run: HostStart<T>, options: HostOptions | undefined): HostHandle<T> => {
    const handle = hosts.start(name, run, options);
    started.push(name);
    callers?.share(handle);
    onStart?.(name, options ?? {});
    return handle;
  };
  function host<Methods extends object>(name: string, server: ServerProgram<Methods>, options?: HostOptions): HostHandle<void> & Methods;
  function host<T>(name: string, program: HostProgram<T>, options?: HostOptions): HostHandle<T>;
  function host(name: string, entryModule: string, options?: HostOptions & ProgramOptions): HostHandle<number>;
  function host<T>(
    name: string,
    program: HostProgram<T> | string,
    options?: HostOptions & ProgramOptions,
  ): HostHandle<T> | HostHandle<number> {
    checkHostOptions(name, program, options);
    if (typeof program === 'string') {
      if (environment === undefined) throw new UsageError(`host '${name}' cannot start '${program}': entry modules need Node`);
      const run = environment.program(program, options ?? {}, host);
      return start(name, (_platform, process) => run(process), options);
    }
    const run = async (own: Platform, process: RunningProcess): Promise<T> => {
      const { context, handles } = hostContext(own, () => started, process);
      const returned = callers?.add({ platform: own, sleep: (ms) => context.sleep(ms), isAlive: () => process.isAlive() });
      const value = await program(context);
      if (handles() || process.tcp.isServing()) await new Promise<never>(() => undefined);
      returned?.();
      return value;
    };
    const server = program as Partial<ServerProgram<object>>;
    const handle = start(name, run, { ...options, restart: options?.restart ?? server.restart ?? 'never' });
    const methods = server.methodsOf?.(handle) ?? {};
    return Object.defineProperties(handle, Object.getOwnPropertyDescriptors(methods));
  }
  return host;
}
