/** Checks the options of a host. */
import type { ProgramOptions } from '../core/environment.js';
import type { HostOptions, RestartPolicy } from '../core/hosts.js';
import { checkOptions, type OptionNames, rejectInput } from '../core/options.js';
import type { UpgradeOptions } from './sim.js';

type Options = HostOptions & ProgramOptions & UpgradeOptions;

export const PROGRAM_OPTIONS: OptionNames<ProgramOptions> = {
  env: true,
  args: true,
  stdin: true,
  files: true,
  modules: true,
  addons: true,
  ports: true,
};
const HOST_OPTIONS: OptionNames<Options> = {
  restart: true,
  outside: true,
  machine: true,
  callable: true,
  previous: true,
  ...PROGRAM_OPTIONS,
};
const RESTART_POLICIES: readonly RestartPolicy[] = ['never', 'on-failure', 'always'];

const areTexts = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && Object.values(value).every((one) => typeof one === 'string');

const isForwarding = ([port, to]: readonly [string, string]): boolean => /^[1-9]\d*$/.test(port) && /^[\w.-]+(?::\d+)?$/.test(to);

export const SHAPES: Readonly<Record<string, { readonly example: string; fits(value: unknown): boolean }>> = {
  modules: { example: "{ stripe: './fake-stripe.ts' }", fits: (value) => areTexts(value) && !Array.isArray(value) },
  callable: { example: 'true', fits: (value) => typeof value === 'boolean' },
  stdin: { example: "'a line\\n'", fits: (value) => typeof value === 'string' || value instanceof Uint8Array },
  addons: { example: "['sharp']", fits: (value) => areTexts(value) && Array.isArray(value) },
  ports: { example: "{ 5432: 'db', 8081: 'bank:80' }", fits: (value) => areTexts(value) && Object.entries(value).every(isForwarding) },
};

interface StartingHost {
  readonly name: string;
  readonly runsFunction: boolean;
  /** The hosts before it. */
  readonly started: readonly string[];
}

/** Undefined if the option can act. */
function whyWrong({ name, runsFunction, started }: StartingHost, option: string, value: unknown): string | undefined {
  if (runsFunction && (option === 'callable' || Object.hasOwn(PROGRAM_OPTIONS, option))) {
    return `host '${name}' runs a function, which does not take the option '${option}'; remove it, or start a file, as in sim.host('${name}', './server.js', options)`;
  }
  const expected = (what: string): string => `host '${name}': ${option} must ${what}, not ${JSON.stringify(value)}`;
  if (option === 'restart' && !RESTART_POLICIES.some((policy) => policy === value))
    return expected(`be one of '${RESTART_POLICIES.join("', '")}'`);
  if (option === 'machine' && !started.some((host) => host === value)) return expected('name a host that was started before');
  const shape = SHAPES[option];
  return shape === undefined || shape.fits(value) ? undefined : expected(`look like ${shape.example}`);
}

/** The options without those that are null or undefined. Throws UsageError for one that cannot act. */
export function checkedOptions(host: StartingHost, given: Options = {}): Options {
  checkOptions(`host '${host.name}'`, given, HOST_OPTIONS);
  const options: Options = {};
  for (const option of Object.keys(HOST_OPTIONS) as (keyof Options)[]) {
    const value = given[option] ?? undefined;
    if (value === undefined) continue;
    const why = whyWrong(host, option, value);
    if (why !== undefined) rejectInput(why);
    Reflect.set(options, option, value);
  }
  return options;
}
