/** Packages that teach Node to load TypeScript. The loader does that itself, and they would need a thread and a compiler's process. */
import type { Require } from './commonjs.js';

const HOOKS =
  /(?:^|\/node_modules\/)(?:tsx|ts-node|@swc-node\/register|@oxc-node\/core|@esbuild-kit\/esm-loader|esbuild-register|jiti)(?:\/|$)/;
const OF_TSX = /^tsx(?:\/(?:esm|cjs)(?:\/api)?)?$/;

/** Whether a module that `module.register` gets belongs to such a package. */
export const isTypeScriptHook = (id: string): boolean => HOOKS.test(id);

export const isTsx = (specifier: string): boolean => OF_TSX.test(specifier);

/** Packages that load whole directories, such as @fastify/autoload, look for this mark of ts-node before they take a file in TypeScript. */
export function announceTypeScript(process: object): void {
  Object.defineProperty(process, Symbol.for('ts-node.register.instance'), { value: {}, writable: true, configurable: true });
}

/** Both take the URL or the path of the file that asks. */
export interface TsxHost {
  import(specifier: string, from: string | URL): Promise<object>;
  requireAt(from: string | URL): Require;
}

/** The exports of a module of tsx. Unlike there, a file that was loaded before is not evaluated again. */
export function tsxModule(name: string, host: TsxHost): object {
  if (name === 'tsx/esm/api') {
    const unregister = (): Promise<void> => Promise.resolve();
    const tsImport = (specifier: string, from: string | { readonly parentURL: string }): Promise<object> =>
      host.import(specifier, typeof from === 'string' ? from : from.parentURL);
    return { tsImport, register: () => Object.assign(() => unregister(), { unregister, import: tsImport }) };
  }
  if (name !== 'tsx/cjs/api') return {};
  const unregister = (): void => undefined;
  const resolve = (specifier: string, from: string | URL): string => host.requireAt(from).resolve(specifier);
  const require = Object.assign((specifier: string, from: string | URL) => host.requireAt(from)(specifier), { resolve });
  return { require, register: () => Object.assign(() => unregister(), { unregister, require, resolve }) };
}
