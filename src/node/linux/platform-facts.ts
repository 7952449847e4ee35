/** The facts by which code tells platforms apart: those of the simulated machine, and the real ones, by which a native package finds its binary. */
import os from 'node:os';
import { loading } from '../../sim/guard/gate.js';

/** The part of `process.report` that names the C library. */
interface LibraryReport {
  readonly header: { readonly glibcVersionRuntime?: string | undefined };
  readonly sharedObjects: readonly string[];
}

export interface PlatformFacts {
  readonly platform: string;
  readonly arch: string;
  readonly type: string;
  readonly machine: string;
  /** `process.config`. */
  readonly config: object;
  report(): LibraryReport;
}

/** The settings of Node's build that describe its features. The others name the compiler, the processor and paths. */
const FEATURE_SETTING =
  /^(?:napi_build_version|node_module_version|node_use_(?:amaro|openssl|sqlite)|v8_enable_(?:i18n_support|inspector))$/;
const features = Object.entries(process.config.variables).filter(([name]) => FEATURE_SETTING.test(name));

export const LINUX: PlatformFacts = {
  platform: 'linux',
  arch: 'x64',
  type: 'Linux',
  machine: 'x86_64',
  config: Object.freeze({
    target_defaults: Object.freeze({ default_configuration: 'Release' }),
    variables: Object.freeze({ host_arch: 'x64', target_arch: 'x64', ...Object.fromEntries(features) }),
  }),
  report: () => ({ header: { glibcVersionRuntime: '2.36' }, sharedObjects: [] }),
};

function readReport(): LibraryReport {
  const real = process.report as NodeJS.ProcessReport & { excludeNetwork?: boolean };
  const { excludeNetwork = false } = real;
  // It would look up the name of each socket.
  real.excludeNetwork = true;
  const { header, sharedObjects } = real.getReport() as unknown as LibraryReport;
  real.excludeNetwork = excludeNetwork;
  return {
    header: { glibcVersionRuntime: header.glibcVersionRuntime },
    sharedObjects: sharedObjects.filter((one) => one.includes('musl')),
  };
}

let realReport: LibraryReport | undefined;

export const REAL: PlatformFacts = {
  platform: process.platform,
  arch: process.arch,
  type: os.type(),
  machine: os.machine(),
  config: process.config,
  report: () => structuredClone((realReport ??= loading(readReport))),
};

/** Gives a program's `process` the facts. @param facts returns those that the calling code may see */
export function showPlatform(own: NodeJS.Process, facts: () => PlatformFacts): void {
  for (const name of ['platform', 'arch', 'config'] as const) {
    const set = (value: unknown): void => void Object.defineProperty(own, name, { value, writable: true });
    // Finding the caller costs a stack trace.
    const get = (): unknown => (REAL[name] === LINUX[name] ? LINUX : facts())[name];
    Object.defineProperty(own, name, { get, set, enumerable: true, configurable: true });
  }
  Object.assign(own.report, { excludeNetwork: false, getReport: () => facts().report() });
}
